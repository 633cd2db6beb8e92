// The signalling of LiveKit's Android and Swift SDKs, replayed over Chromium's libwebrtc, which they both wrap.
// It follows what differs from the JavaScript SDK: the order of announcement and offer, the ids of tracks and streams,
// how a track ends, and how a received track is matched to its publication.

import { strict as assert } from "node:assert";

import {
  ClientInfo_SDK,
  JoinRequest,
  TrackSource,
  TrackType,
  VideoQuality,
  WrappedJoinRequest,
} from "@livekit/protocol";

import { Signal } from "./signal.mjs";
import { joinToken } from "./token.mjs";
import { grows, until } from "./wait.mjs";

const PROTOCOL = 16;
const SIZE = { width: 160, height: 90 };
const LAYERS = [{ quality: VideoQuality.HIGH, ...SIZE }];

/**
 * @typedef {object} ClientOptions
 * @property {"android" | "swift" | "go" | "js"} sdk What it calls itself. All but Android publish in Swift's order.
 * @property {boolean} [single] One peer connection instead of two.
 * @property {string} [lacks] A video codec that it cannot receive, such as `VP9`.
 * @property {string} [userAgent]
 *
 * @typedef {{cid: string, sid: string}} Publication
 */

/** In the page: `window.client`, with the peer connections and what is done to them. */
function createConnections(size, lacks) {
  const publisher = new RTCPeerConnection();
  const subscriber = new RTCPeerConnection();
  publisher.createDataChannel("_reliable");
  publisher.createDataChannel("_lossy", { ordered: false, maxRetransmits: 0 });

  const received = [];
  for (const connection of [publisher, subscriber]) {
    connection.addEventListener("track", ({ track, streams, transceiver }) => {
      // Neither SDK reads `mid_to_track_id`.
      const packed = streams[0]?.id.split("|")[1];
      received.push({ sid: packed?.startsWith("TR") ? packed : track.id, transceiver });
    });
  }
  const cameras = new Map();
  const videoCodecs = (isWanted) =>
    RTCRtpReceiver.getCapabilities("video").codecs.filter(({ mimeType }) => isWanted(mimeType.split("/")[1]));

  window.client = {
    received,

    openCamera() {
      const canvas = Object.assign(document.createElement("canvas"), size);
      const context = canvas.getContext("2d");
      setInterval(() => {
        context.fillStyle = `hsl(${Math.random() * 360} 70% 50%)`;
        context.fillRect(0, 0, size.width, size.height);
      }, 100);
      const [track] = canvas.captureStream().getVideoTracks();
      cameras.set(track.id, track);
      return track.id;
    },

    /** Returns the sender's id, which libwebrtc makes up for the second sender of a track. */
    async addSender(cid, codec) {
      const transceiver = publisher.addTransceiver(cameras.get(cid), { direction: "sendonly" });
      transceiver.setCodecPreferences(videoCodecs((name) => [codec.toUpperCase(), "rtx"].includes(name)));
      const { sdp } = await publisher.createOffer();
      return [...sdp.matchAll(/a=msid:\S+ (\S+)/g)].at(-1)[1];
    },

    stopSenders(cid) {
      for (const transceiver of publisher.getTransceivers()) {
        if (transceiver.sender.track?.id === cid) transceiver.stop();
      }
    },

    addReceivers(count) {
      for (let added = 0; added < count; added += 1) publisher.addTransceiver("video", { direction: "recvonly" });
    },

    async offer() {
      await publisher.setLocalDescription();
      return publisher.localDescription.sdp;
    },

    takeAnswer: (sdp) => publisher.setRemoteDescription({ type: "answer", sdp }),

    async answer(sdp) {
      await subscriber.setRemoteDescription({ type: "offer", sdp });
      for (const transceiver of subscriber.getTransceivers()) {
        transceiver.setCodecPreferences(videoCodecs((name) => name !== lacks));
      }
      await subscriber.setLocalDescription();
      return subscriber.localDescription.sdp;
    },

    async frames(sid) {
      const report = await received.findLast((track) => track.sid === sid)?.transceiver.receiver.getStats();
      return [...(report?.values() ?? [])].find(({ type }) => type === "inbound-rtp")?.framesDecoded ?? 0;
    },

    sections: (sid) => received.filter((track) => track.sid === sid).map(({ transceiver }) => transceiver.mid),
  };
}

/** @type {(options: ClientOptions) => {path: string, query: string}} */
function joinAddress({ sdk, single }) {
  if (!single) return { path: "/rtc", query: `protocol=${PROTOCOL}&sdk=${sdk}&auto_subscribe=1` };
  const clientInfo = { sdk: ClientInfo_SDK[sdk.toUpperCase()], protocol: PROTOCOL };
  const joinRequest = new JoinRequest({ clientInfo, connectionSettings: { autoSubscribe: true } }).toBinary();
  const wrapped = Buffer.from(new WrappedJoinRequest({ joinRequest }).toBinary()).toString("base64url");
  return { path: "/rtc/v1", query: `join_request=${wrapped}` };
}

/** A client that sends and receives video. */
export class NativeClient {
  #offers = 0;
  #handled = 0;
  /** The last step that changes a description. Each waits for the one before. */
  #negotiation = Promise.resolve();

  /** @type {(shared: object, room: string, identity: string, options: ClientOptions) => Promise<NativeClient>} */
  static async join({ node, chromium }, room, identity, options) {
    const page = await chromium.open(`${node.http}/healthz`);
    await page.evaluate(createConnections, SIZE, options.lacks);

    const headers = { authorization: `Bearer ${await joinToken(room, identity)}` };
    if (options.userAgent) headers["user-agent"] = options.userAgent;
    const signal = await Signal.open(node, undefined, { ...joinAddress(options), headers });
    await signal.told("join");

    const client = Object.assign(new NativeClient(), { identity, sdk: options.sdk, page, signal });
    signal.socket.on("message", () => client.#handleMessages());
    client.#handleMessages();
    await client.#negotiate();
    return client;
  }

  /** @type {(options?: {codec?: string, backup?: string, encryption?: number}) => Promise<Publication>} */
  async publish({ codec = "vp8", backup, encryption } = {}) {
    const cid = await this.#call("openCamera");
    const simulcastCodecs = [{ codec, cid }, ...(backup ? [{ codec: backup }] : [])];
    const request = { cid, type: TrackType.VIDEO, source: TrackSource.CAMERA, layers: LAYERS, simulcastCodecs };

    if (this.sdk === "android") {
      // It does both at once. The offer is the first here, because the other SDKs never send it first.
      await this.#negotiate(() => this.#call("addSender", cid, codec));
      return { cid, sid: await this.#announce({ ...request, encryption }) };
    }
    const sid = await this.#announce({ ...request, encryption });
    await this.#negotiate(() => this.#call("addSender", cid, codec));
    return { cid, sid };
  }

  /** Sends the backup once the node asks for it. @type {(publication: Publication, codec: string) => Promise<void>} */
  async publishBackup({ cid, sid }, codec) {
    const isWanted = (it) => it.codec === codec && it.qualities.some(({ enabled }) => enabled);
    await this.signal.told("subscribedQualityUpdate", ({ subscribedCodecs }) => subscribedCodecs.some(isWanted));

    const sender = await this.#call("addSender", cid, codec);
    const request = { sid, type: TrackType.VIDEO, layers: LAYERS, simulcastCodecs: [{ codec, cid: sender }] };
    if (this.sdk === "android") {
      await this.#negotiate();
      assert.equal(await this.#announce({ ...request, cid }), sid);
    } else {
      assert.equal(await this.#announce({ ...request, cid: sender }), sid);
      await this.#negotiate();
    }
  }

  /** Both SDKs stop the transceivers, so that a later offer recycles their sections. */
  unpublish({ cid }) {
    return this.#negotiate(() => this.#call("stopSenders", cid));
  }

  /** Waits until frames are decoded of a track that the SDK would find. */
  async sees({ sid }) {
    const frames = () => this.#call("frames", sid);
    await until(`${this.identity} to get ${sid}`, async () => (await frames()) > 0);
    await grows(`the frames of ${sid} at ${this.identity}`, frames, 3);
  }

  /** The section of each time that a track has come. @type {(publication: Publication) => Promise<string[]>} */
  sectionsOf({ sid }) {
    return this.#call("sections", sid);
  }

  async close() {
    await this.signal.close();
    await this.page.close();
  }

  #call(method, ...args) {
    return this.page.evaluate((method, args) => window.client[method](...args), method, args);
  }

  /** Returns the track's sid from the answer, which must name the announced `cid`. */
  async #announce(request) {
    const { messages } = this.signal;
    const known = messages.length;
    this.signal.say({ case: "addTrack", value: request });
    const isAnswer = (message) => ["trackPublished", "requestResponse"].includes(message.case);
    const { value } = await until("the answer to an announcement", () => messages.slice(known).find(isAnswer));
    assert.equal(value.cid, request.cid, value.toJsonString());
    return value.track.sid;
  }

  #inTurn(step) {
    this.#negotiation = this.#negotiation.then(step);
    return this.#negotiation;
  }

  #negotiate(change = () => {}) {
    return this.#inTurn(async () => {
      await change();
      this.#offers += 1;
      const id = this.#offers;
      this.signal.say({ case: "offer", value: { type: "offer", sdp: await this.#call("offer"), id } });
      const { value } = await this.signal.told("answer", (answer) => answer.id === id);
      await this.#call("takeAnswer", value.sdp);
    });
  }

  #handleMessages() {
    for (const { case: name, value } of this.signal.messages.slice(this.#handled)) {
      let step;
      if (name === "offer") step = this.#inTurn(() => this.#answer(value));
      if (name === "mediaSectionsRequirement")
        step = this.#negotiate(() => this.#call("addReceivers", value.numVideos));
      // A failure also fails the next step that a scenario waits for. After the page has closed there is none.
      step?.catch(() => {});
    }
    this.#handled = this.signal.messages.length;
  }

  async #answer({ id, sdp }) {
    this.signal.say({ case: "answer", value: { type: "answer", sdp: await this.#call("answer", sdp), id } });
  }
}
