//! Keeps sled's backward search from failing behind keys with a run of `0xff`. Pure.
//!
//! To leave a node of its tree backwards, sled 0.34 looks up the node's lowest possible key less
//! one, followed by four `0xff`. If that is not in the node before, it tries the same a million
//! times, and panics. It takes a node that begins at [`after_prefix`] of some `P`, behind one that
//! begins with `P`, four `0xff` and more: keys with an inverted number, such as lists that have the
//! newest first.
//!
//! So wherever neighbouring blocks share such a prefix, a block has that very name, even if it is
//! empty: a fence. A search for the block at or before a key then ends there. One for the block
//! before a name begins at [`shortly_before`], which sled finds from above.

use proto::store::after_prefix;

/// What sled appends.
const RUN: [u8; 4] = [0xff; 4];
/// What [`shortly_before`] does.
const LONG_RUN: [u8; 64] = [0xff; 64];

/// The names of the fences that two neighbouring blocks need, the outermost first.
pub(super) fn needed(one: &[u8], next: &[u8]) -> impl Iterator<Item = Vec<u8>> {
    let shared = one.iter().zip(next).take_while(|(one, next)| one == next).count();
    let runs = one.split_at(shared).0.windows(1 + RUN.len()).enumerate();
    let runs = runs.filter(|(_, bytes)| bytes.ends_with(&RUN) && !bytes.starts_with(&RUN));
    runs.map(|(before, _)| after_prefix(one.split_at(before + 1).0))
}

/// A key before `name`. One between them has a very long run of `0xff`.
pub(super) fn shortly_before(name: &[u8]) -> Vec<u8> {
    match name.split_last() {
        Some((last @ 1.., start)) => [start, &[last - 1], &LONG_RUN].concat(),
        Some((0, start)) => start.to_vec(),
        None => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::needed;

    #[test]
    fn each_run_that_two_names_share_has_one_fence() {
        let name = |parts: &[&[u8]]| parts.concat();
        let (short, long) = (&[0xff; 3][..], &[0xff; 7][..]);
        let start = name(&[&[1, 2], long, &[5], short, &[8], long]);
        let fences: Vec<_> = needed(&name(&[&start, &[1]]), &name(&[&start, &[2]])).collect();
        assert_eq!(fences, [vec![1, 3], name(&[&[1, 2], long, &[5], short, &[9]])]);
        assert_eq!(needed(&name(&[&[1, 2], long]), &name(&[&[1, 3], long])).count(), 0);
    }
}
