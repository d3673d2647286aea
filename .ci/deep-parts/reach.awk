# The report of `.ci/deep reach`. It reads the counts of lines, then the reasons, and then the
# sources, which rustfmt has laid out.
#
# A row of proofs/tests/reach/*.tsv has a path below impls/src, a function's name and a reason, with tabs
# between them. It holds for all functions of that name in the file. A function with an unreached
# line needs a row, unless it is
#
# - formatting or serde: its name is fmt, serialize, deserialize, expecting or visit_*; or
# - an accessor: its only parameter is self, and its body is one line that returns a field, as it is
#   or through the methods in VIEW.
#
# A function of which the program has no record, as under a feature that is off, is unreached.

BEGIN {
    FS = "\t"
    VIEW = "(len|is_empty|is_some|is_none|iter|keys|values|get|get_mut|into_inner|clone|cloned"
    VIEW = VIEW "|copied|as_[a-z_]+)"
    FIELD = "^ *(&|&mut |[*])?self([.][a-z_0-9]+)*([.]" VIEW "[(][)])*$"
    FUNCTION = "^ *(pub[^ ]* |pub[(]in [^ ]* )?(const )?(async )?(unsafe )?fn [a-z_0-9]+"
}

# The three copies of a file count as one.
FILENAME ~ /lcov$/ {
    if (/^SF:/) {
        path = $0
        if (!sub(/^.*[:\/](impls|proofs\/loom|proofs\/shuttle)\/src\//, "", path)) path = ""
    } else if (/^DA:/ && path != "") {
        split(substr($0, 4), record, ",")
        count[path, record[1]] += record[2]
    }
    next
}

FILENAME ~ /[.]tsv$/ {
    if (NF == 3 && $3 != "") reason[$1 "\t" $2] = $3
    else if (NF > 0) faults[++fault_count] = FILENAME ":" FNR ": not a path, a name and a reason"
    next
}

FNR == 1 {
    path = substr(FILENAME, length("impls/src/") + 1)
    family = family_of(path)
    item = ""
}

!is_chosen(family) { next }

# An item ends at the indentation of its start. It is a function, or it exists only in tests.
item == "" && (/^ *#\[cfg\((all\()?test[,)]/ || /^ *#\[test\]/ || $0 ~ FUNCTION) {
    item = $0 ~ FUNCTION ? "function" : "test"
    first = FNR
    match($0, /^ */)
    indent = substr($0, 1, RLENGTH)
}

item != "" {
    text[FNR] = $0
    if ($0 ~ "^" indent "([}]|[^ \/].*(;|[{][}]))$") {
        if (item == "function" && /[}]$/) measure(first, FNR)
        item = ""
    }
}

END {
    row = "%-10s %7s %8s %7s   %s\n"
    printf "\n" row, "family", "lines", "reached", "share", "without accessors, formatting and serde"
    families[++family_count] = "all"
    for (i = 1; i <= family_count; i++) {
        f = families[i]
        printf row, f, lines[f], reached[f], share(reached[f], lines[f]),
            share(core_reached[f], core_lines[f])
    }
    print "\nThe unreached lines are in " out "/<family>.txt."
    for (key in reason) {
        if (!(key in needed) && is_chosen(family_of(key))) print "stale reason: " key | "sort"
    }
    close("sort")
    for (i = 1; i <= fault_count; i++) print faults[i]
    exit (fault_count > 0)
}

function family_of(path) {
    sub(/[.\/].*/, "", path)
    return path ~ /^(protocol|replica|session|state_machine)$/ ? "consensus" : path
}

function is_chosen(family) {
    return chosen == "" || index(" " chosen " ", " " family " ")
}

function share(part, whole) {
    return whole ? sprintf("%.1f %%", 100 * part / whole) : "-"
}

function needs_no_reason(name, first, last) {
    if (name ~ /^(fmt|serialize|deserialize|expecting|visit_.*)$/) return 1
    return last == first + 2 && text[first] ~ /[(](&|&mut )?self[)] ->/ && text[first + 1] ~ FIELD
}

function add(family, total, hit, is_exempt) {
    lines[family] += total
    reached[family] += hit
    if (is_exempt) return
    core_lines[family] += total
    core_reached[family] += hit
}

# Counts the function in these lines, and reports it if one of them is unreached.
function measure(first, last,    name, n, has_record, total, hit, listing, is_exempt, key, why) {
    match(text[first], /fn [a-z_0-9]+/)
    name = substr(text[first], RSTART + 3, RLENGTH - 3)
    for (n = first; n <= last; n++) if ((path, n) in count) has_record = 1
    for (n = first; n <= last; n++) {
        if (has_record ? !((path, n) in count) : text[n] ~ /^ *(\/\/|$)/) continue
        total++
        if (has_record && count[path, n] > 0) hit++
        else listing = listing sprintf("%5d %s\n", n, text[n])
    }
    if (!(family in lines)) families[++family_count] = family
    is_exempt = needs_no_reason(name, first, last)
    add(family, total, hit, is_exempt)
    add("all", total, hit, is_exempt)
    if (hit == total || is_exempt) return

    needed[key = path "\t" name] = 1
    why = key in reason ? reason[key] : "NO REASON"
    name = sprintf("%s:%d %s: %d of %d lines %s", path, first, name, total - hit, total,
        has_record ? "unreached" : "not compiled")
    print name ": " why "\n" listing >(out "/" family ".txt")
    if (key in reason) print name ": " why
    else faults[++fault_count] = "no reason: " name
}
