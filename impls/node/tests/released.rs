//! A program written against the release dadb819. It must compile and pass unchanged: if it fails,
//! mend the crate, not the program.

use std::time::Duration;

use bisim_node::{
    Algorithm, Client, Error, ErrorKind, Identity, MAX_COMMAND, Membership, Node, NodeId, Options,
    Role, Security, StateMachine, Status,
};
use serde::{Deserialize, Serialize};

use crate::cluster::PATIENCE;
use crate::ports::free_address;

#[derive(Default, Serialize, Deserialize)]
struct Text(String);

impl StateMachine for Text {
    type Command = String;
    type Output = usize;
    type Query = ();
    type Answer = String;

    fn apply(&mut self, more: String) -> usize {
        self.0 += &more;
        self.0.len()
    }

    fn query(&self, (): ()) -> String {
        self.0.clone()
    }
}

#[tokio::test]
async fn an_own_machine_is_served_and_stored() -> Result<(), Error> {
    fn is_send_and_sync<T: Send + Sync>() {}
    is_send_and_sync::<(Client<Text>, Error, Identity, Node, Options, Status)>();

    let (id, address, root) = (NodeId(1), free_address().unwrap(), tempfile::tempdir().unwrap());
    let (folder, founders) =
        (root.path().join("1"), Membership::default().with_voter(id, &address));
    Node::create(&folder, &Identity::founder("text", "raft".parse()?, id, &founders))?;
    for (more, all) in [("ab", "ab"), ("c", "abc")] {
        let options = Options::default().with_tick(Duration::from_millis(20));
        let options = options.with_listen(&address).with_snapshot_bytes(1 << 16);
        let options = options.with_security(Security::insecure_plain_text());
        let node = Node::open::<Text>(&folder, options).await?;
        let client = Client::<Text>::new("text", [&address])?.with_timeout(PATIENCE);
        let client = client.with_security(Security::insecure_plain_text());
        assert_eq!(client.call(more.to_owned()).await?, all.len());
        assert_eq!(client.read(()).await?, all);
        let Status { role, algorithm, leader, members, .. } = client.status_of(&address).await?;
        assert_eq!((role, algorithm, leader), (Role::Leader, Algorithm::Raft, Some(id)));
        assert_eq!(members, founders);
        let refused = client.call("x".repeat(MAX_COMMAND + 1)).await.unwrap_err();
        assert_eq!(refused.kind(), ErrorKind::Refused);
        node.stop().await?;
    }
    Ok(())
}
