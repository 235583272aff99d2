//! The start of a connection.

use fallible_iterator::FallibleIterator;
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};
use postgres_protocol::message::backend::Message;
use postgres_protocol::message::frontend;
use serde::{Deserialize, Serialize};

use super::report::Error;
use super::session::Session;
use crate::Failure;
use crate::link::Link;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Login {
    pub(super) user: String,
    pub(super) password: Option<String>,
    pub(super) database: String,
}

impl Login {
    pub(super) fn open(&self, link: Link) -> Result<Session, Error> {
        let mut session = Session::new(link);
        // A pooler refuses most other parameters.
        let parameters = [
            ("user", &*self.user),
            ("database", &self.database),
            ("application_name", "squall"),
            ("client_encoding", "UTF8"),
        ];
        session.send(|buffer| frontend::startup_message(parameters, buffer))?;
        let request = session.receive(b"R")?;
        if !matches!(request, Message::AuthenticationOk) {
            self.authenticate(request, &mut session)?;
            let Message::AuthenticationOk = session.receive(b"R")? else {
                return Err(session.unexpected("the end of the login").into());
            };
        }
        while !matches!(session.receive(b"KZ")?, Message::ReadyForQuery(_)) {}
        Ok(session)
    }

    fn authenticate(&self, request: Message, session: &mut Session) -> Result<(), Error> {
        let denied =
            |wish: &str| Failure::Denied(format!("{} asks the user {:?} for {wish}", session.server(), self.user));
        let password = self.password.as_deref().map(str::as_bytes);
        let password = password.ok_or_else(|| denied("a password, and the URL has none"));
        let answer = match request {
            Message::AuthenticationCleartextPassword => password?.to_vec(),
            Message::AuthenticationMd5Password(body) => md5_hash(self.user.as_bytes(), password?, body.salt()).into(),
            Message::AuthenticationSasl(body)
                if body.mechanisms().any(|name| Ok(name == SCRAM_SHA_256)).unwrap_or(false) =>
            {
                return scram(password?, session);
            }
            _ => return Err(denied("a login other than `trust`, `password`, `md5` and `scram-sha-256`").into()),
        };
        Ok(session.send(|buffer| frontend::password_message(&answer, buffer))?)
    }
}

/// The library refuses more than 100,000 rounds, so a server cannot keep it busy.
fn scram(password: &[u8], session: &mut Session) -> Result<(), Error> {
    let mut scram = ScramSha256::new(password, ChannelBinding::unsupported());
    session.send(|buffer| frontend::sasl_initial_response(SCRAM_SHA_256, scram.message(), buffer))?;
    let Message::AuthenticationSaslContinue(challenge) = session.receive(b"R")? else {
        return Err(session.unexpected("a challenge of SCRAM").into());
    };
    // A correct server can be set to more rounds than that.
    scram.update(challenge.data()).map_err(|error| {
        Failure::Denied(format!("{} sent a challenge that the client cannot answer: {error}", session.server()))
    })?;
    session.send(|buffer| frontend::sasl_response(scram.message(), buffer))?;
    match session.receive(b"R")? {
        Message::AuthenticationSaslFinal(proof) if scram.finish(proof.data()).is_ok() => Ok(()),
        _ => Err(session.unexpected("a proof that it knows the password").into()),
    }
}
