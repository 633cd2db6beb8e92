//! Export and erasure, with a stand-in that has its answers ready.

use std::{
    io::{BufRead as _, BufReader, Write as _},
    net::TcpListener,
    sync::{Arc, mpsc},
    thread,
};

use sdk_client::{Client, DataExport, Error, Login, Options};
use tempfile::TempDir;

use crate::{Backend, CHAT, wait};

const READY: &str =
    r#"{"state":"ready","url":"/v1/files/1/export.zip?sig=s","bytes":"70","expiresAt":"9"}"#;

/// Ada's client, whose requests of the REST API get some answers in turn, and then 404.
struct Scene {
    client: Client,
    url: String,
    requests: mpsc::Receiver<String>,
    _folder: TempDir,
}

impl Scene {
    fn answering(answers: &'static [(u16, &str)]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/stoa", listener.local_addr().unwrap());
        let (report, requests) = mpsc::sync_channel(16);

        thread::spawn(move || {
            let mut answers = answers.iter();
            for mut stream in listener.incoming().flatten() {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                let Some(line) = head.first().filter(|line| line.contains("/stoa/v1/")) else {
                    continue;
                };

                drop(report.send(line.replace(" HTTP/1.1", "")));
                let (status, body) = answers.next().unwrap_or(&(404, "{}"));
                drop(write!(stream, "HTTP/1.1 {status} \r\nConnection: close\r\n\r\n{body}"));
            }
        });

        let folder = TempDir::new().unwrap();
        let login = Login::Backend(Arc::new(Backend(Ok(Some("token".to_owned())))));
        let client = wait(Client::open(Options::new(folder.path(), &url, "ada"), login)).unwrap();
        Self { client, url, requests, _folder: folder }
    }
}

#[test]
fn an_export_is_absent_then_preparing_and_a_second_one_is_the_first() {
    let scene = Scene::answering(&[
        (404, "{}"),
        (200, r#"{"state":"preparing"}"#),
        (429, r#"{"code":1012}"#),
        (200, READY),
    ]);
    assert_eq!(wait(scene.client.data_export()), Ok(None));
    assert_eq!(wait(scene.client.start_export()), Ok(DataExport::Preparing));

    let url = format!("{}/v1/files/1/export.zip?sig=s", scene.url);
    let ready = DataExport::Ready { url, bytes: 70, expires_at: 9 };
    assert_eq!(wait(scene.client.start_export()), Ok(ready));
}

#[test]
fn an_erasure_closes_the_client_unless_it_is_refused() {
    let present = Scene::answering(&[(200, r#"{"erasure":{}}"#)]);
    wait(present.client.erase_account()).unwrap();
    let deletion = present.requests.try_iter().next().unwrap();
    assert_eq!(deletion, "DELETE /stoa/v1/accounts/ada?erase=true");
    assert_eq!(wait(present.client.send_text(CHAT, "late")), Err(Error::Closed));

    let refusing = Scene::answering(&[(403, r#"{"code":1005}"#)]);
    let refusal = wait(refusing.client.erase_account());
    assert!(matches!(refusal, Err(Error::Refused { failure }) if failure.code == 1005));
    wait(refusing.client.send_text(CHAT, "still here")).unwrap();
}

#[test]
fn a_repeated_erasure_says_that_the_account_is_gone() {
    let scene = Scene::answering(&[(404, r#"{"code":3001}"#)]);
    let refusal = wait(scene.client.erase_account());
    assert!(matches!(refusal, Err(Error::Refused { failure }) if failure.code == 3001));
}
