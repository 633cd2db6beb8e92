//! Cargo knows the embedded pages one by one, and would not notice a new file among them.

fn main() {
    println!("cargo::rerun-if-changed=pages");
}
