//! RFC 8291, judged by its example and by npm's `http_ece`.

use std::{
    io::{Seek as _, Write as _},
    process::Command,
};

use aws_lc_rs::agreement::{ECDH_P256, PrivateKey};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD as BASE64};

use super::{AUTH, subscription};
use crate::providers::{
    target::base64_bytes,
    web::encrypt::{encrypt, encrypt_with},
};

const RECEIVER_PRIVATE_KEY: &str = "q1dXpw3UpT5VOmu_cf_v6ih07Aems3njxI-JWgLcM94";

#[test]
fn the_example_of_rfc_8291_gives_the_same_bytes() {
    let own: [u8; 32] = base64_bytes("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw").unwrap();
    let own = PrivateKey::from_private_key(&ECDH_P256, &own).unwrap();
    let salt = base64_bytes("DGv6ra1nlYgDCS1FRnbzlw").unwrap();
    let text = b"When I grow up, I want to be a watermelon";
    assert_eq!(
        BASE64.encode(encrypt_with(&subscription(), text, 0, &own, &salt).unwrap()),
        "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWA\
         mS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxs\
         j_Qulcy4a-fN"
    );
}

#[test]
fn http_ece_decrypts_a_thousand_random_texts_of_up_to_3993_bytes() {
    let (to, mut bodies) = (subscription(), tempfile::tempfile().unwrap());
    let mut texts = Vec::new();
    for n in 0..1_000 {
        let mut text = vec![0; n * 3_993 / 999];
        aws_lc_rs::rand::fill(&mut text).unwrap();
        writeln!(bodies, "{}", BASE64.encode(encrypt(&to, &text).unwrap())).unwrap();
        texts.push(BASE64.encode(text));
    }
    bodies.rewind().unwrap();
    let script = "../../tests/harness/push/decrypt.mjs";
    let mut node = Command::new("node");
    let output = node.args([script, RECEIVER_PRIVATE_KEY, AUTH]).stdin(bodies).output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "this needs `npm ci` in tests/: {errors}");
    assert!(String::from_utf8(output.stdout).unwrap().lines().eq(&texts));
}

#[test]
fn lengths_are_padded_to_steps_and_never_pass_4096_bytes() {
    let length = |bytes| encrypt(&subscription(), &vec![b'x'; bytes]).ok().map(|body| body.len());
    let lengths = [1, 256, 257, 2_560, 3_993, 3_994].map(length);
    assert_eq!(lengths, [Some(359), Some(359), Some(615), Some(2_663), Some(4_096), None]);
}

#[test]
fn no_two_messages_share_a_salt_or_a_key() {
    let [one, other] = [(); 2].map(|()| encrypt(&subscription(), b"same").unwrap());
    assert_ne!(one[..16], other[..16]);
    assert_ne!(one[21..86], other[21..86]);
}
