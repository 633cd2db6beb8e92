//! The Rust client's adapter for the conformance scenarios. tests/conformance/README.md has its
//! protocol.
#![expect(clippy::print_stdout, reason = "it responds on standard output")]

mod app;
mod command;
mod state;

use std::{io, sync::Arc};

use anyhow::{Context as _, Result};
use sdk_client::{BoxFuture, TokenProvider};
use serde_json::{Value, json};
use tokio::{
    sync::{Mutex, mpsc},
    time::Instant,
};

use crate::{app::App, command::AdapterCommand};

/// The runner, as the application's back end.
struct Runner {
    tokens: Mutex<mpsc::Receiver<String>>,
}

impl TokenProvider for Runner {
    fn token(&self) -> BoxFuture<'_, Result<Option<String>, String>> {
        Box::pin(async {
            let mut tokens = self.tokens.lock().await;
            // A client that was closed may have left the answer to its question.
            while tokens.try_recv().is_ok() {}

            println!("{}", json!({ "ask": "token" }));
            Ok(tokens.recv().await)
        })
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let (command_lines, mut commands) = mpsc::channel(1);
    let (token_lines, tokens) = mpsc::channel(16);
    std::thread::spawn(move || read_input(&command_lines, &token_lines));

    let runner = Arc::new(Runner { tokens: Mutex::new(tokens) });
    let mut app = None;
    while let Some(command) = commands.recv().await {
        let start = Instant::now();
        let outcome = run(&mut app, &runner, command).await;
        let ms = start.elapsed().as_secs_f64() * 1_000.0;

        match outcome {
            Ok(result) => println!("{}", json!({ "ok": result, "ms": ms })),
            Err(error) => println!("{}", json!({ "error": format!("{error:#}"), "ms": ms })),
        }
    }
}

fn read_input(commands: &mpsc::Sender<Value>, tokens: &mpsc::Sender<String>) -> Result<()> {
    for line in io::stdin().lines() {
        let line: Value = serde_json::from_str(&line?)?;
        match line.get("token").and_then(Value::as_str).filter(|_| line.get("do").is_none()) {
            Some(token) => tokens.blocking_send(token.to_owned())?,
            None => commands.blocking_send(line)?,
        }
    }
    Ok(())
}

async fn run(app: &mut Option<App>, runner: &Arc<Runner>, command: Value) -> Result<Value> {
    match serde_json::from_value(command)? {
        AdapterCommand::Open(open) => *app = Some(App::open(open, Arc::clone(runner) as _).await?),
        AdapterCommand::Close => app.take().context("no client is open")?.client.close().await,
        AdapterCommand::LogOut => app.take().context("no client is open")?.client.log_out().await?,
        command => return app.as_mut().context("no client is open")?.run(command).await,
    }
    Ok(json!({}))
}
