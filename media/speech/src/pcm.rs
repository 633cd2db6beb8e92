//! The form of the audio that engines get: 16 kHz, one channel, 16 bits. Pure.

pub(crate) const SAMPLE_RATE: u32 = 16_000;
pub(crate) const BYTES_PER_MS: u32 = SAMPLE_RATE * 2 / 1_000;

pub(crate) fn wav_header(data_bytes: u32) -> Vec<u8> {
    let (pcm, channels, sample_bytes, sample_bits) = (1_u16, 1_u16, 2_u16, 16_u16);
    let fields: [&[u8]; 12] = [
        b"RIFF",
        &(36 + data_bytes).to_le_bytes(),
        b"WAVEfmt ",
        &16_u32.to_le_bytes(),
        &pcm.to_le_bytes(),
        &channels.to_le_bytes(),
        &SAMPLE_RATE.to_le_bytes(),
        &(BYTES_PER_MS * 1_000).to_le_bytes(),
        &sample_bytes.to_le_bytes(),
        &sample_bits.to_le_bytes(),
        b"data",
        &data_bytes.to_le_bytes(),
    ];
    fields.concat()
}
