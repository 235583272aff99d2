//! A proxy in front of each node, which cuts links without privileges.

use std::io;

use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::processes::Site;

/// The senders and receivers of the cut links.
pub type Cuts = Vec<(u16, u16)>;

pub async fn forward(site: Site, node: u16, cuts: watch::Receiver<Cuts>) {
    let listener = TcpListener::bind(site.peer(node)).await.expect("the port is free");
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(relay(stream, site.behind_proxy(node), node, cuts.clone()));
    }
}

async fn relay(mut sender: TcpStream, address: String, to: u16, mut cuts: watch::Receiver<Cuts>) -> io::Result<()> {
    // The name of the sender follows the magic bytes, a length and a checksum.
    let mut head = [0; 17];
    sender.read_exact(&mut head).await?;
    let link = (u16::from(head[16]), to);
    let mut receiver = TcpStream::connect(address).await?;
    receiver.set_nodelay(true)?;
    receiver.write_all(&head).await?;
    tokio::select! {
        biased;
        _ = cuts.wait_for(|cuts| cuts.contains(&link)) => {}
        ended = copy_bidirectional(&mut sender, &mut receiver) => return ended.map(drop),
    }
    // A real partition tells neither end.
    tokio::io::copy(&mut sender, &mut tokio::io::sink()).await.map(drop)
}
