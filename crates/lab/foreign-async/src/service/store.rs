//! The texts, in a file that each write replaces.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::Path;
use std::sync::{Arc, Mutex};

use squall_async::oracle::linearizability::Output;
use squall_async::oracle::linearizability::model::map::{Action, Operation};
use squall_async::reached;
use tokio::task::spawn_blocking;

use super::message::{self, Reply, Request};

const FOLDER: &str = "/";
const FILE: &str = "texts";

type Texts = BTreeMap<String, String>;

#[derive(Clone)]
pub struct Store(Arc<Mutex<Texts>>);

impl Store {
    pub fn open() -> io::Result<Store> {
        // The last process may have ended before it synced its rename. No client may see texts that a crash can take back.
        File::open(FOLDER)?.sync_all()?;
        let texts = match fs::read(Path::new(FOLDER).join(FILE)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Texts::new(),
            bytes => serde_json::from_slice(&bytes?).inspect(|_| reached("recovered"))?,
        };
        Ok(Store(Arc::new(Mutex::new(texts))))
    }

    /// Returns the reply to a request. It blocks until a write is durable.
    pub fn answer(&self, request: &[u8]) -> Vec<u8> {
        let Request { number, operation, reply_padding } = message::decode(request);
        message::encode(&Reply { number, output: self.apply(operation) }, reply_padding)
    }

    /// Answers in a thread of tokio's pool. It fails if the runtime shuts down.
    pub async fn answer_in_pool(&self, request: Vec<u8>) -> io::Result<Vec<u8>> {
        let store = self.clone();
        Ok(spawn_blocking(move || store.answer(&request)).await?)
    }

    fn apply(&self, Operation { key, action }: Operation) -> Output<String> {
        let mut texts = self.0.lock().expect("a panic ends the run");
        match action {
            Action::Get => return Output::Found(texts.get(&key).cloned()),
            Action::Put(text) => drop(texts.insert(key, text)),
            Action::Append(text) => texts.entry(key).or_default().push_str(&text),
            Action::Delete => drop(texts.remove(&key)),
            Action::Swap { .. } => unreachable!("no client swaps"),
        }
        save(&texts).expect("no default fault fails a request to the disk");
        Output::Done
    }
}

fn save(texts: &Texts) -> io::Result<()> {
    let path = Path::new(FOLDER).join(FILE);
    let new = path.with_extension("new");
    let mut file = File::create(&new)?;
    file.write_all(&serde_json::to_vec(texts)?)?;
    file.sync_data()?;
    fs::rename(new, path)?;
    File::open(FOLDER)?.sync_all()
}
