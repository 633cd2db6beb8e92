//! Tests of the traffic shaper with real sockets.

use std::{
    net::{Ipv4Addr, SocketAddr, UdpSocket},
    time::Duration,
};

use chaos::shape::{Counts, LinkConditions, Shaper, ShaperCommand};
use tokio::{
    runtime,
    sync::{mpsc, oneshot},
    time::Instant,
};

/// Long enough for a busy machine.
const PATIENCE: Duration = Duration::from_secs(20);

/// A node that sends everything back, a relay in front of it, and a client.
struct Path {
    client: UdpSocket,
    orders: mpsc::Sender<ShaperCommand>,
}

impl Path {
    fn new(weather: &str) -> Self {
        let any = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        let node = UdpSocket::bind(any).unwrap();
        let to = node.local_addr().unwrap();
        std::thread::spawn(move || {
            let mut buffer = [0; 2048];
            while let Ok((length, from)) = node.recv_from(&mut buffer) {
                let _gone = node.send_to(&buffer[..length], from);
            }
        });
        let (orders, taken) = mpsc::channel(1);
        let (tell, address) = oneshot::channel();
        let weather = LinkConditions::read(weather).unwrap();
        std::thread::spawn(move || {
            let runtime = runtime::Builder::new_current_thread().enable_all().build().unwrap();
            runtime.block_on(async {
                let shaper = Shaper::new(any, to, weather).await.unwrap();
                tell.send(shaper.address().unwrap()).unwrap();
                shaper.run(taken).await.unwrap();
            });
        });
        let client = UdpSocket::bind(any).unwrap();
        client.connect(address.blocking_recv().unwrap()).unwrap();
        client.set_read_timeout(Some(PATIENCE)).unwrap();
        Self { client, orders }
    }

    fn send(&self, number: u8) {
        self.client.send(&[number; 100]).unwrap();
    }

    fn receive(&self) -> u8 {
        let mut buffer = [0; 2048];
        assert_eq!(self.client.recv(&mut buffer).unwrap(), 100);
        buffer[0]
    }

    fn change(&self, weather: &str) {
        self.orders
            .blocking_send(ShaperCommand::Change(LinkConditions::read(weather).unwrap()))
            .unwrap();
        // Commands run in order: once this one is answered, the new conditions apply.
        self.counts();
    }

    fn counts(&self) -> Counts {
        let (tell, counts) = oneshot::channel();
        self.orders.blocking_send(ShaperCommand::Count(tell)).unwrap();
        counts.blocking_recv().unwrap()
    }
}

#[test]
fn datagrams_take_their_time_both_ways_and_keep_their_order() {
    let path = Path::new("--delay 40");
    let began = Instant::now();
    (0..20).for_each(|number| path.send(number));
    assert!((0..20).all(|number| path.receive() == number));
    assert!(began.elapsed() >= Duration::from_millis(80));
    assert_eq!(path.counts(), Counts { passed: 40, lost: 0, dropped: 0 });
}

#[test]
fn what_happens_can_be_changed_while_datagrams_flow() {
    let path = Path::new("--loss 100 --only up");
    path.send(1);
    while path.counts().lost < 1 {}
    path.change("--duplicate 100 --only down");
    path.send(2);
    assert_eq!((path.receive(), path.receive()), (2, 2));
    assert_eq!(path.counts(), Counts { passed: 3, lost: 1, dropped: 0 });
}
