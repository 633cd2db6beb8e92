//! Origin integration tests: streams made by ffmpeg, read by ffprobe over HTTP and from disk.

#[cfg(test)]
mod hls;
#[cfg(test)]
mod parts;
#[cfg(test)]
mod recordings;
#[cfg(test)]
mod rtmp;
#[cfg(test)]
mod rtsp;
#[cfg(test)]
mod seeded;
