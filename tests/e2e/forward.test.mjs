// ForwardParticipant on three nodes: a speaker is heard in rooms that she has not joined.

import { strict as assert } from "node:assert";
import { readdir } from "node:fs/promises";
import { join } from "node:path";

import { ParticipantInfo_KindDetail as KindDetail } from "@livekit/protocol";
import { EgressClient, EgressStatus, EncodedFileOutput, RoomServiceClient } from "livekit-server-sdk";

import { Browser } from "../harness/browser.mjs";
import { Cluster } from "../harness/cluster.mjs";
import { KEY, SECRET } from "../harness/node.mjs";
import { PythonParticipant } from "../harness/puppet.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { until } from "../harness/wait.mjs";
import { Webhooks } from "../harness/webhook.mjs";
import { tones } from "./live/kit/media-file.mjs";

const shared = stage({ node: false });
const TONE_HERTZ = 440;

const service = (node) => new RoomServiceClient(node.http, KEY, SECRET);
const ofAda = (event) => event.identity === "ada";

async function startCluster(later, place) {
  const cluster = later(await Cluster.start(3, place));
  await cluster.linked();
  return cluster;
}

/** Waits until a listener has been told of an event of Ada's so many times. */
function toldTimes(listener, name, times) {
  const events = () => listener.events?.(name) ?? listener.ask("events", { name });
  return until(
    `${listener.identity} to be told ${name} ${times} times`,
    async () => (await events()).filter(ofAda).length >= times,
  );
}

scenario(
  "a forwarded speaker is heard in two rooms, until one removes her and until she leaves",
  shared,
  async ({ room, later }) => {
    const hooks = await Webhooks.listen();
    later({ close: async () => hooks.close() });
    const env = { STOA_WEBHOOK__URLS: JSON.stringify([hooks.url]), STOA_WEBHOOK__API_KEY: KEY };
    const [one, two, three] = (await startCluster(later, () => ({ env }))).all;
    const rooms = service(three);
    const [near, far] = [`${room}-near`, `${room}-far`];
    const enter = async (...how) => later(await PythonParticipant.join(...how));
    const [ada, ben, cleo] = await Promise.all([
      enter(one, room, "ada", { publish: ["microphone"] }),
      enter(one, near, "ben"),
      enter(two, far, "cleo"),
    ]);
    // Only changes of speakers are sent, so she speaks before she is forwarded.
    await ada.event("activeSpeakersChanged", ({ identities }) => identities.includes("ada"));

    for (const destination of [near, far]) await rooms.forwardParticipant(room, "ada", destination);
    assert.deepEqual((await rooms.getParticipant(far, "ada")).kindDetails, [KindDetail.FORWARDED]);
    await assert.rejects(rooms.forwardParticipant(far, "ada", room), { code: "failed_precondition" });
    for (const listener of [ben, cleo]) {
      await listener.hears("ada");
      await listener.event("activeSpeakersChanged", ({ identities }) => identities.includes("ada"));
    }

    await rooms.removeParticipant(near, "ada");
    await ben.event("participantDisconnected", ofAda);
    await cleo.hears("ada");

    await ada.ask("publish", { source: "camera", simulcast: false });
    await cleo.sees("ada");
    await ada.ask("mute", { source: "microphone", muted: true });
    await cleo.event("trackMuted", ofAda);
    await rooms.updateParticipant(room, "ada", { metadata: "keynote" });
    await cleo.event("participantMetadataChanged", ({ metadata }) => metadata === "keynote");

    await rooms.forwardParticipant(room, "ada", near);
    await ben.sees("ada");

    await ada.ask("leave");
    await toldTimes(ben, "participantDisconnected", 2);
    await cleo.event("participantDisconnected", ofAda);

    // A webhook may be delivered twice.
    const distinct = () => [...new Map(hooks.events.map((event) => [event.id, event])).values()];
    const reported = () =>
      distinct().filter((event) => event.room?.name === far && event.participant?.identity === "ada");
    await until("the last webhook", () => reported().some(({ event }) => event === "participant_left"));
    const names = [
      "participant_joined",
      "track_published",
      "track_published",
      "track_unpublished",
      "track_unpublished",
      "participant_left",
    ];
    assert.deepEqual(
      reported().map(({ event }) => event),
      names,
    );
    assert.deepEqual(reported().at(-1).participant.kindDetails, [KindDetail.FORWARDED]);
  },
);

extended(
  "a forwarding outlasts the restart of other nodes, and ends with the speaker's node",
  shared,
  async ({ room, later }) => {
    const cluster = await startCluster(later);
    const [one, two, three] = cluster.all;
    const hall = `${room}-hall`;
    later(await PythonParticipant.join(one, room, "ada", { publish: ["microphone"] }));
    await service(one).forwardParticipant(room, "ada", hall);

    await two.killAndStartAgain();
    await cluster.linked();
    const ben = later(await PythonParticipant.join(two, hall, "ben"));
    await ben.hears("ada");

    await one.end();
    await ben.event("participantDisconnected", ofAda);
    await until("the hall to be without her", async () => (await service(three).listParticipants(hall)).length === 1);
  },
);

extended("a browser and a recording of the destination get a forwarded speaker", shared, async ({ room, later }) => {
  const [one, two] = (await startCluster(later)).all;
  const hall = `${room}-hall`;
  const chromium = later(await Browser.lightChromium());
  const ben = later(await chromium.join(two, hall, "ben"));
  const ada = later(await PythonParticipant.join(one, room, "ada"));
  await service(one).forwardParticipant(room, "ada", hall);

  await ada.ask("publish", { source: "microphone", hertz: TONE_HERTZ });
  await ben.hears("ada");
  await service(two).removeParticipant(hall, "ada");
  await ben.event("participantDisconnected", ofAda);
  await service(two).forwardParticipant(room, "ada", hall);
  await toldTimes(ben, "trackSubscribed", 2);
  await ben.hears("ada");

  const egresses = new EgressClient(two.http, KEY, SECRET);
  const file = new EncodedFileOutput({ filepath: "hall.mp4" });
  const { egressId } = await egresses.startRoomCompositeEgress(hall, { file }, { audioOnly: true });
  await until(
    "the egress to run",
    async () => (await egresses.listEgress({ egressId }))[0].status === EgressStatus.EGRESS_ACTIVE,
  );

  // An egress runs on the node that carries its room's tracks.
  const folder = join(one.data, "data/recordings");
  await until("her tone to be recorded", async () => {
    const piece = (await readdir(folder)).find((name) => name.endsWith(".part"));
    return piece && (await tones(join(folder, piece), [TONE_HERTZ]))[0].length === 1;
  });
});
