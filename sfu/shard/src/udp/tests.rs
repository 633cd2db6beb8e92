//! Tests of datagram I/O.

use std::time::Duration;

use super::*;

fn address(port: u16) -> SocketAddr {
    ([127, 0, 0, 1], port).into()
}

fn filled(sizes: &[(u16, usize)]) -> SendBuffer {
    let mut outbox = SendBuffer::default();
    for (port, len) in sizes {
        let way = FiveTuple { tcp: false, source: address(1), destination: address(*port) };
        outbox.push(way, &vec![7; *len]);
    }
    outbox
}

fn runs(outbox: &SendBuffer, max: usize) -> Vec<(usize, usize)> {
    let mut first = 0;
    let mut runs = Vec::new();
    while let Some(run) = outbox.run(first, max) {
        runs.push((run.end - first, run.bytes));
        first = run.end;
    }
    runs
}

#[test]
fn equal_datagrams_to_one_place_make_one_run_with_a_shorter_end() {
    let outbox = filled(&[(2, 100), (2, 100), (2, 60), (2, 100)]);
    assert_eq!(runs(&outbox, 64), [(3, 260), (1, 100)]);
}

#[test]
fn another_place_or_a_longer_datagram_starts_another_run() {
    let outbox = filled(&[(2, 100), (3, 100), (3, 101), (3, 101)]);
    assert_eq!(runs(&outbox, 64), [(1, 100), (1, 100), (2, 202)]);
}

#[test]
fn runs_are_bounded_in_segments_and_bytes() {
    let outbox = filled(&[(2, 10); 10]);
    assert_eq!(runs(&outbox, 4), [(4, 40), (4, 40), (2, 20)]);
    let outbox = filled(&[(2, 30_000); 3]);
    assert_eq!(runs(&outbox, 64), [(2, 60_000), (1, 30_000)]);
}

#[test]
fn runs_arrive_as_single_datagrams() {
    let receiver = std::net::UdpSocket::bind(address(0)).unwrap();
    receiver.set_read_timeout(Some(Duration::from_secs(5))).unwrap();
    let socket = Socket::new(std::net::UdpSocket::bind(address(0)).unwrap()).unwrap();
    let mut udp = Udp::Socket(socket);
    let outbox = filled(&[(receiver.local_addr().unwrap().port(), 700); 5]);
    let counters = ShardMetrics::default();
    udp.send(&outbox, &counters);
    for _ in 0..5 {
        assert_eq!(receiver.recv(&mut [0; 2000]).unwrap(), 700);
    }
    assert_eq!(counters.sent.packets.get(), 5);
}

#[test]
fn what_came_while_a_socket_was_moderated_is_reported_once_it_is_watched_again() {
    let (mut poll, mut events) = (mio::Poll::new().unwrap(), mio::Events::with_capacity(1));
    let socket = std::net::UdpSocket::bind(address(0)).unwrap();
    let (sender, place) = (socket.try_clone().unwrap(), socket.local_addr().unwrap());
    let mut udp = Udp::Socket(Socket::new(socket).unwrap());
    udp.watch(poll.registry(), Some(Token(7))).unwrap();
    udp.watch(poll.registry(), None).unwrap();
    sender.send_to(&[1], place).unwrap();
    poll.poll(&mut events, Some(READ_EVERY)).unwrap();
    assert!(events.is_empty() && udp.is_moderated() && udp.is_silent());
    udp.watch(poll.registry(), Some(Token(7))).unwrap();
    poll.poll(&mut events, Some(Duration::from_secs(60))).unwrap();
    assert!(!events.is_empty() && !udp.is_moderated());
}

/// The first byte of each datagram that waits, and whether it came by the shared socket.
fn waiting(udp: &mut Udp) -> Vec<(u8, bool)> {
    let mut batch = ReceiveBatch::new();
    let mut found = Vec::new();
    let mut more = true;
    while more {
        more = udp.receive(&mut batch);
        batch.each(|datagram, bytes| found.push((bytes[0], datagram.is_of_shared_socket)));
    }
    found
}

#[test]
fn only_a_sender_with_its_own_socket_wakes_the_thread_and_loses_nothing_by_the_changes() {
    for bound in [address(0), ([0, 0, 0, 0], 0).into()] {
        let (mut poll, mut events) = (mio::Poll::new().unwrap(), mio::Events::with_capacity(1));
        let socket = std::net::UdpSocket::bind(bound).unwrap();
        let place = address(socket.local_addr().unwrap().port());
        let mut udp = Udp::Socket(Socket::new(socket).unwrap());
        let [publisher, viewer] =
            [0; 2].map(|port| std::net::UdpSocket::bind(address(port)).unwrap());
        let sender = MediaSender { source: publisher.local_addr().unwrap(), local_ip: place.ip() };

        publisher.send_to(&[1], place).unwrap();
        assert!(!udp.connect(&[sender], poll.registry(), Token(7)));
        viewer.send_to(&[2], place).unwrap();
        poll.poll(&mut events, Some(READ_EVERY)).unwrap();
        assert!(events.is_empty());

        publisher.send_to(&[3], place).unwrap();
        poll.poll(&mut events, Some(Duration::from_secs(60))).unwrap();
        assert!(!events.is_empty());
        udp.on_readable();
        assert_eq!(waiting(&mut udp), [(1, true), (2, true), (3, false)]);

        publisher.send_to(&[4], place).unwrap();
        assert!(udp.connect(&[], poll.registry(), Token(7)), "it asks for a last read");
        assert_eq!(waiting(&mut udp), [(4, false)]);
        assert!(!udp.connect(&[], poll.registry(), Token(7)), "which has closed the socket");
        publisher.send_to(&[5], place).unwrap();
        assert_eq!(waiting(&mut udp), [(5, true)]);
    }
}

#[test]
fn several_senders_get_their_sockets_and_the_port_stays_closed_to_others() {
    let poll = mio::Poll::new().unwrap();
    let socket = std::net::UdpSocket::bind(address(0)).unwrap();
    let place = socket.local_addr().unwrap();
    let mut udp = Udp::Socket(Socket::new(socket).unwrap());
    let publishers = [0; 3].map(|port| std::net::UdpSocket::bind(address(port)).unwrap());
    let senders = publishers.each_ref().map(|publisher| MediaSender {
        source: publisher.local_addr().unwrap(),
        local_ip: place.ip(),
    });
    udp.connect(&senders, poll.registry(), Token(7));

    for (publisher, byte) in publishers.iter().zip(1..) {
        publisher.send_to(&[byte], place).unwrap();
    }
    assert_eq!(waiting(&mut udp), [(1, false), (2, false), (3, false)]);

    let other = socket2::Socket::new(socket2::Domain::IPV4, socket2::Type::DGRAM, None).unwrap();
    other.set_reuse_port(true).unwrap();
    other.set_reuse_address(true).unwrap();
    assert_eq!(other.bind(&place.into()).unwrap_err().kind(), io::ErrorKind::AddrInUse);
}

#[test]
fn a_panic_costs_only_the_datagram_that_was_being_written() {
    let mut outbox = filled(&[(2, 100), (3, 60)]);
    outbox.bytes_mut().extend([9; 40]);
    outbox.drop_unfinished();
    assert_eq!(outbox.bytes, [7; 160]);
}

#[test]
fn runs_over_a_wire_are_counted_and_come_back_as_single_datagrams() {
    let (wire, mut other) = memory_socket::pair();
    let mut udp = Udp::Memory(wire);
    let counters = ShardMetrics::default();
    udp.send(&filled(&[(2, 700), (2, 700), (2, 60), (3, 10)]), &counters);
    assert_eq!((counters.sends.get(), counters.sent.packets.get()), (2, 4));
    let mut buffer = vec![0; 4096];
    let (run, bytes) = other.receive(&mut buffer).unwrap();
    assert_eq!((run.destination, run.stride, bytes.len()), (address(2), 700, 1460));
    other.send(run, &[1; 1460]).unwrap();
    let mut batch = ReceiveBatch::new();
    assert!(udp.receive(&mut batch));
    let mut lens = Vec::new();
    batch.each(|_, bytes| lens.push(bytes.len()));
    assert_eq!(lens, [700, 700, 60]);
    assert!(!udp.receive(&mut batch));
}
