//! `bisim history` on files that other programs write.
