use super::{Certificate, Disk, Facts, Fault, Member, Notice, Objects, Severity, Trouble, Vitals};

const NOW_S: u64 = 1_800_000_000;
const GIB: u64 = 1 << 30;

/// Three sound voters, judged by the first.
fn sound() -> Facts {
    let vitals = Vitals {
        applied: 100,
        committed_earlier: 90,
        disk: Some(Disk { free_bytes: 50 * GIB, size_bytes: 100 * GIB, needed_bytes: GIB }),
        open_files: 100,
        open_files_max: 1_000,
        certificate: Certificate::Until(NOW_S + 30 * 86_400),
        ..Vitals::default()
    };
    let member =
        |node| Member { node, is_voter: true, is_linked: true, vitals: Some(vitals.clone()) };
    Facts {
        now_s: NOW_S,
        node: 1,
        has_leader: true,
        is_disowned: false,
        members: vec![member(1), member(2), member(3)],
        faults: Vec::new(),
        objects: Vec::new(),
        notices: Vec::new(),
    }
}

fn stop(facts: &mut Facts, node: u16) {
    facts.members[usize::from(node) - 1] =
        Member { node, is_voter: true, is_linked: false, vitals: None };
}

fn troubles(facts: &Facts) -> Vec<Trouble> {
    facts.verdict().findings.into_iter().map(|finding| finding.trouble).collect()
}

/// What is found if the second node reports otherwise.
fn if_second(change: impl FnOnce(&mut Vitals)) -> Vec<Trouble> {
    let mut facts = sound();
    change(facts.members[1].vitals.as_mut().unwrap());
    troubles(&facts)
}

#[test]
fn a_sound_cluster_is_well() {
    let verdict = sound().verdict();
    assert_eq!((verdict.status, &*verdict.summary), (Severity::Ok, "All is well."));
}

#[test]
fn a_stopped_node_comes_before_its_effects_and_has_no_media_link() {
    let mut facts = sound();
    stop(&mut facts, 3);
    let lacking =
        |collection, count| Objects { collection, under_replicated: count, ..Objects::default() };
    facts.objects = vec![lacking("files", 3), lacking("recordings", 0), lacking("library", 1)];
    facts.members[0].vitals.as_mut().unwrap().media_links_down = vec![3];

    assert_eq!(facts.verdict().status, Severity::Warning);
    let effect =
        Trouble::ObjectsLackCopies { count: 4, collections: "3 in files, 1 in library".into() };
    assert_eq!(troubles(&facts), [Trouble::Unreachable { node: 3 }, Trouble::NoSpareVoter, effect]);
}

#[test]
fn an_election_is_told_from_a_lost_majority() {
    let mut facts = Facts { has_leader: false, ..sound() };
    stop(&mut facts, 3);
    assert_eq!(troubles(&facts)[0], Trouble::NoLeader { node: 1 });

    stop(&mut facts, 2);
    assert_eq!(troubles(&facts)[0], Trouble::NoQuorum { reached: 1, voters: 3 });
    assert_eq!(facts.verdict().status, Severity::Critical);
}

#[test]
fn what_could_not_be_checked_is_not_well() {
    let mut facts = sound();
    facts.members[1].vitals = None;
    assert_eq!(troubles(&facts), [Trouble::Silent { node: 2 }]);

    let removed = Trouble::NotMember { node: 4, is_removed: true };
    assert_eq!(troubles(&Facts { node: 4, ..sound() }), [removed]);

    let disowned = Facts { has_leader: false, is_disowned: true, ..facts };
    assert_eq!(troubles(&disowned), [Trouble::NotMember { node: 1, is_removed: true }]);
}

#[test]
fn a_node_is_behind_only_if_it_lacks_old_entries() {
    assert_eq!(if_second(|vitals| vitals.applied = 90), []);

    // It need not know of them itself.
    let unaware = if_second(|vitals| (vitals.applied, vitals.committed_earlier) = (60, 60));
    assert_eq!(unaware, [Trouble::Behind { node: 2, count: 30 }]);
}

#[test]
fn a_disk_is_judged_by_its_share_and_by_its_bytes() {
    let free = |free_bytes| {
        if_second(|vitals| {
            vitals.disk = Some(Disk { free_bytes, size_bytes: 100 * GIB, needed_bytes: GIB });
        })
    };

    assert_eq!(free(16 * GIB), []);
    assert_eq!(free(14 * GIB), [Trouble::DiskFilling { node: 2, free_bytes: 14 * GIB }]);
    assert_eq!(free(GIB - 1), [Trouble::DiskFull { node: 2, free_bytes: GIB - 1 }]);
}

#[test]
fn a_disk_with_many_rows_is_named_before_it_refuses_data() {
    let free = |free_bytes| {
        let disk = Disk { free_bytes, size_bytes: 100 * GIB, needed_bytes: 30 * GIB };
        if_second(|vitals| vitals.disk = Some(disk))
    };

    assert_eq!(free(45 * GIB), []);
    assert_eq!(free(44 * GIB), [Trouble::DiskFilling { node: 2, free_bytes: 44 * GIB }]);
}

#[test]
fn a_certificate_is_missing_expiring_or_expired() {
    let with = |certificate| if_second(|vitals| vitals.certificate = certificate);

    assert_eq!(with(Certificate::Off), []);
    assert_eq!(with(Certificate::Missing), [Trouble::CertificateMissing { node: 2 }]);
    assert_eq!(with(Certificate::Until(NOW_S)), [Trouble::CertificateExpired { node: 2 }]);
    let expiring = Trouble::CertificateExpiring { node: 2, hours: 2 };
    assert_eq!(with(Certificate::Until(NOW_S + 7_300)), [expiring]);
}

#[test]
fn a_node_s_other_troubles_are_named() {
    assert_eq!(if_second(|vitals| vitals.draining = true), [Trouble::Draining { node: 2 }]);
    assert_eq!(if_second(|vitals| vitals.open_files = 900), [Trouble::FilesExhausted { node: 2 }]);

    let link = Trouble::MediaLinkDown { node: 2, peer: 3 };
    assert_eq!(if_second(|vitals| vitals.media_links_down = vec![3]), [link]);
}

#[test]
fn the_worst_comes_first_and_a_shared_warning_once() {
    let mut facts = sound();
    for member in &mut facts.members {
        member.vitals.as_mut().unwrap().warnings = vec!["weak".to_owned()];
    }
    facts.members[0].vitals.as_mut().unwrap().draining = true;
    facts.objects.push(Objects { collection: "files", lost: 1, ..Objects::default() });

    let shared = Trouble::Configuration { nodes: vec![1, 2, 3], warning: "weak".to_owned() };
    let lost = Trouble::ObjectsLost { count: 1, collections: "1 in files".into() };
    assert_eq!(troubles(&facts), [lost, Trouble::Draining { node: 1 }, shared]);
}

#[test]
fn two_voters_have_none_to_spare_and_a_single_node_is_well() {
    let mut facts = sound();
    facts.members.truncate(2);
    assert_eq!(troubles(&facts), [Trouble::NoSpareVoter]);

    facts.members.truncate(1);
    assert_eq!(troubles(&facts), []);
}

#[test]
fn a_fault_names_its_node_has_its_own_severity_and_comes_before_its_effects() {
    let fault =
        |kind: &str, is_critical| Fault { kind: kind.into(), is_critical, text: "Act.".into() };
    let mut facts = sound();
    facts.members[1].vitals = None;

    facts.faults.push((3, fault("mended", false)));
    let verdict = facts.verdict();
    assert_eq!((verdict.status, &*verdict.findings[0].text), (Severity::Warning, "Node 3: Act."));

    facts.faults.push((2, fault("disk_hangs", true)));
    let verdict = facts.verdict();
    assert_eq!((verdict.status, &*verdict.findings[0].text), (Severity::Critical, "Node 2: Act."));
    assert_eq!(troubles(&facts).last(), Some(&Trouble::Silent { node: 2 }));
}

#[test]
fn a_notice_keeps_its_own_words_and_is_listed_once_with_its_nodes() {
    let notice = Notice {
        name: "bucketFailing".into(),
        is_critical: true,
        text: "It fails.".into(),
        action: "Mend it.".into(),
        manual: "there".into(),
    };
    let mut facts = sound();
    for member in &mut facts.members[1..] {
        member.vitals.as_mut().unwrap().notices = vec![notice.clone()];
    }

    let verdict = facts.verdict();
    assert_eq!(verdict.status, Severity::Critical);
    assert_eq!(verdict.summary, "Nodes 2, 3: It fails. Mend it.");
    let [finding] = &verdict.findings[..] else { panic!("{verdict:?}") };
    assert_eq!((&*finding.name, &*finding.manual), ("bucketFailing", "there"));
}
