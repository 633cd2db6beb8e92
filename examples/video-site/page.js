// The site's page: it uploads a file, lists the videos, and plays one.

const POLL_MS = 1000;

const player = document.querySelector("stoa-player");
const fileInput = document.querySelector("input[type=file]");
const statusLine = document.querySelector("[role=status]");
const list = document.querySelector("ul");

let pollTimer;

async function callBackEnd(path, options) {
  const response = await fetch(path, options);
  const body = await response.json();
  if (!response.ok) throw new Error(body.error);
  return body;
}

function showError(error) {
  statusLine.textContent = error.message;
}

async function upload(file) {
  statusLine.textContent = `Uploading ${file.name} …`;
  await callBackEnd(`/videos?name=${encodeURIComponent(file.name)}`, { method: "POST", body: file });

  statusLine.textContent = "";
  await showVideos();
}

async function play(id) {
  const { token } = await callBackEnd(`/videos/${id}/playback`);
  player.setAttribute("asset", id);
  player.setAttribute("token", token);
}

function listItem({ id, name, state, fault }) {
  const button = document.createElement("button");
  button.textContent = name;
  button.disabled = state !== "ready";
  button.addEventListener("click", () => play(id).catch(showError));

  const item = document.createElement("li");
  item.append(button, fault ? ` ${state}: ${fault}` : ` ${state}`);
  return item;
}

async function showVideos() {
  const videos = await callBackEnd("/videos");
  list.replaceChildren(...videos.map(listItem));

  clearTimeout(pollTimer);
  if (videos.some((video) => video.state === "preparing")) {
    pollTimer = setTimeout(() => showVideos().catch(showError), POLL_MS);
  }
}

fileInput.addEventListener("change", () => {
  const [file] = fileInput.files;
  if (file) upload(file).catch(showError);
});

showVideos().catch(showError);
