//! The state of a cluster, as the command `status` prints it.

use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, Write};
use std::time::Duration;

use store::{GroupId, Leadership, NodeId};
use tabwriter::TabWriter;
use tokio::task::JoinSet;

use crate::error::Error;
use crate::http_client::HttpClient;
use crate::report::{Group, Member, Report};

/// The members and groups of a cluster. Its text is two tables.
#[derive(Debug)]
pub struct Overview {
    /// The reports of the nodes that answered; at least one.
    reports: BTreeMap<NodeId, Report>,
}

impl Overview {
    /// Asks the node at an HTTP address, and then all members that it knows.
    ///
    /// # Errors
    ///
    /// The first node does not answer.
    pub async fn fetch(address: &str) -> Result<Self, Error> {
        let address = address.trim_start_matches("http://").trim_end_matches('/');
        let first =
            report(address.to_owned()).await.map_err(|reason| Error::Unreachable(address.to_owned(), reason))?;
        let others = first.members.iter().filter(|member| member.id != first.id);
        let others: JoinSet<_> = others.map(|member| report(member.http_address.clone())).collect();
        let reports = others.join_all().await.into_iter().flatten().chain([first]);
        Ok(Self { reports: reports.map(|report| (report.id, report)).collect() })
    }

    /// Returns the leader of the range with a partition, if it has answered.
    #[must_use]
    pub fn leader_of(&self, partition: &str) -> Option<NodeId> {
        let position = GroupId::Range(store::position(partition));
        let group = self.latest().groups.iter().rfind(|group| group.id <= position)?;
        self.leadership(group.id).map(|(node, _)| node)
    }

    fn latest(&self) -> &Report {
        self.reports.values().max_by_key(|report| report.epoch).expect("the first node has answered")
    }

    /// A deposed leader may not know it yet, so the latest term counts.
    fn leadership(&self, group: GroupId) -> Option<(NodeId, &Leadership)> {
        let claims = self.reports.values().flat_map(|report| report.leaderships.iter().map(|claim| (report.id, claim)));
        claims.filter(|(_, claim)| claim.group == group).max_by_key(|(_, claim)| claim.term)
    }

    fn write(&self, out: &mut impl Write) -> io::Result<()> {
        writeln!(out, "node\tzone\taddress\tstate\treplicas\tleads\tepoch")?;
        for Member { id, zone, http_address, state, replica_count } in &self.latest().members {
            write!(out, "{id}\t{zone}\t{http_address}\t{state}\t{replica_count}\t")?;
            match self.reports.get(id) {
                Some(report) => writeln!(out, "{}\t{}", report.leaderships.len(), report.epoch)?,
                None if http_address.is_empty() => writeln!(out, "-\taddress unknown")?,
                None => writeln!(out, "-\tno answer")?,
            }
        }
        writeln!(out, "\ngroup\treplicas\tleader\tterm\tbytes\tlag")?;
        for Group { id, replicas } in &self.latest().groups {
            match self.leadership(*id) {
                Some((leader, Leadership { term, bytes, lag, .. })) => {
                    writeln!(out, "{id}\t{replicas}\t{leader}\t{term}\t{bytes}\t{lag}")?
                }
                None => writeln!(out, "{id}\t{replicas}\tnone\t-\t-\t-")?,
            }
        }
        out.flush()
    }
}

impl fmt::Display for Overview {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.latest().epoch == 0 {
            return writeln!(f, "{} has not joined a cluster; see its log and those of its contacts", self.latest().id);
        }
        let mut text = Vec::new();
        self.write(&mut TabWriter::new(&mut text)).map_err(|_| fmt::Error)?;
        f.write_str(&String::from_utf8_lossy(&text))
    }
}

async fn report(address: String) -> Result<Report, String> {
    let client = HttpClient::new(Duration::from_secs(2));
    match client.send("GET", &format!("{address}/status"), "").await.map_err(|error| error.to_string())? {
        (200, body) => serde_json::from_str(&body).map_err(|error| format!("expected the status of a node: {error}")),
        (status, _) => Err(format!("expected HTTP status 200, received {status}")),
    }
}
