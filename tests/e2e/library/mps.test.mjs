// Tencent Cloud's MPS clients against a node, with moto as the bucket.

import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { Agent } from "node:http";
import { join } from "node:path";
import { after } from "node:test";

import tencent from "tencentcloud-sdk-nodejs-mps";

import { EAGER, LOCAL_URLS, LibraryClient, ffmpeg, ffprobe, film, libraryToken, scratch } from "../../harness/library.mjs";
import { KEY, OPEN_STREAMS, SECRET } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { Store } from "../live/kit/store.mjs";
import { passOn } from "../live/kit/stream.mjs";
import { Backend, MpsClient } from "./kit/mps.mjs";

const Bucket = "lives";
const FILM = "/in/AnimalWorldE01.mp4";
const cos = (path) => ({ Type: "COS", CosInputInfo: { Bucket, Region: "ap-guangzhou", Object: path } });
const OutputStorage = { Type: "COS", CosOutputStorage: { Bucket, Region: "ap-guangzhou" } };
const VIDEO = { Codec: "h264", Fps: 0, Bitrate: 0, Width: 0, Height: 0 };
const AUDIO = { Codec: "aac", Bitrate: 48, SampleRate: 44100 };
const md5 = (bytes) => createHash("md5").update(bytes).digest("hex");

let store, backend, source;
const shared = stage({
  node: async () => {
    store = await Store.plan();
    const logo = join(scratch, "logo.png");
    [source] = await Promise.all([film("source.mp4", { seconds: 3, size: "256x144" }), store.start(), ffmpeg("-f", "lavfi", "-i", "color=red:s=32x32", "-frames:v", "1", logo)]);
    await put(FILM, await readFile(source));
    backend = await Backend.listen({
      "/a.mp4": await readFile(source),
      "/logo.png": await readFile(logo),
      "/a.srt": "1\n00:00:00,000 --> 00:00:02,000\nHello\n",
      "/key": Buffer.alloc(16, 0xab),
      "/v1/audio/transcriptions": JSON.stringify({ language: "english", segments: [{ start: 0, end: 2, text: "A tone." }] }),
    });
    const bucket = `name = "films"\nbucket = "${Bucket}"\nendpoint = "${store.url}"\nregion = "us-east-1"\naccess_key = "key"\nsecret_key = "secret"`;
    return { env: { ...EAGER, ...OPEN_STREAMS, ...LOCAL_URLS }, config: `[media.speech]\nserver_url = "${backend.url}"\n[[library.sources.buckets]]\n${bucket}\n` };
  },
});
const mps = new MpsClient(shared);
after(() => Promise.all([mps.close(), backend?.close(), store?.close()]));

const url = (path) => `${store.url}/${Bucket}${path}`;
const byUrl = (path) => ({ Type: "URL", UrlInputInfo: { Url: `${backend.url}${path}` } });
const notify = () => ({ NotifyType: "URL", NotifyUrl: `${backend.url}/events`, NotifyKey: "ada's key" });
const names = async (folder) => (await store.names()).filter((name) => name.startsWith(folder)).map((name) => name.slice(folder.length));

async function put(path, body) {
  assert.ok((await fetch(url(path), { method: "PUT", body })).ok);
}

/** moto shows an object to whoever has any signature. */
const SIGNED = "AWS4-HMAC-SHA256 Credential=key/20270101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=0";
const download = async (path) => Buffer.from(await (await fetch(url(path), { headers: { authorization: SIGNED } })).arrayBuffer());
const probe = (path) => ffprobe(url(path), "-headers", `authorization: ${SIGNED}\r\n`);

/** The output of a subtask that must have succeeded. */
function outputOf(result) {
  assert.deepEqual([result.Status, result.ErrCode, result.Message], ["SUCCESS", 0, "SUCCESS"]);
  return result.Output;
}

function untilStreaming(url) {
  return until("the stream", async () => {
    const response = await fetch(url);
    await response.body.cancel();
    return response.ok;
  });
}

const outputs = (task) => task.MediaProcessResultSet.map(({ Type, ...one }) => outputOf(Object.values(one)[0]));
const created = async (kind, fields) => (await mps.call(`Create${kind}Template`, fields)).Definition;

scenario("file names with variables come out letter by letter in the bucket, and the signed callback is parsed", shared, async () => {
  const small = { VideoTemplate: { Height: 144 } };
  const TranscodeTaskSet = [
    { Definition: 100010, OutputObjectPath: "{inputName}_{definition}.{format}" },
    {
      Definition: 100210,
      OverrideParameter: { VideoTemplate: { ...small.VideoTemplate, HlsTime: 1, Gop: 25 } },
      OutputObjectPath: "{inputName}_from_{inputFormat}.{format}",
      SegmentObjectName: "{inputName}_from_{inputFormat}_{number}.{format}",
    },
  ];
  const request = { InputInfo: cos(FILM), OutputDir: "/names/", MediaProcessTask: { TranscodeTaskSet }, TaskNotifyConfig: notify(), SessionId: "once", SessionContext: "lesson 1" };
  const task = await mps.run("ProcessMedia", request);
  assert.match(task.TaskId, /^1-WorkflowTask-[0-9a-f]+$/);
  const [mp4, hls] = outputs(task);
  const segments = [0, 1, 2].map((number) => `AnimalWorldE01_from_mp4_${number}.ts`);
  assert.deepEqual(await names("names/"), ["AnimalWorldE01_100010.mp4", "AnimalWorldE01_from_mp4.m3u8", ...segments]);
  assert.deepEqual([mp4.Path, mp4.Definition, mp4.OutputStorage.CosOutputStorage.Bucket], ["/names/AnimalWorldE01_100010.mp4", 100010, Bucket]);
  const [bytes, { video }] = [await download(mp4.Path), await probe(mp4.Path)];
  assert.deepEqual([mp4.Size, mp4.Md5, mp4.Width, mp4.Height], [bytes.length, md5(bytes), video.width, video.height]);
  assert.ok(Math.abs((await probe(hls.Path)).duration - 3) < 0.2);
  assert.deepEqual([task.MetaData.Width, task.InputInfo.CosInputInfo.Object], [256, FILM]);

  const event = await mps.call("ParseNotification", { Content: await backend.heard(task.TaskId) });
  assert.deepEqual([event.EventType, event.SessionId, event.SessionContext], ["WorkflowTask", "once", "lesson 1"]);
  assert.deepEqual(event.WorkflowTaskEvent, task);
  assert.equal(event.Sign, md5(`${event.Timestamp}ada's key`));
  assert.ok(event.Timestamp * 1000 > Date.now());
  assert.match(await mps.refusal("ProcessMedia", request), new RegExp(`^InvalidParameterValue.SessionId: .*${task.TaskId}`));

  const again = await mps.run("ProcessMedia", { InputInfo: cos(FILM), OutputDir: "/names/", MediaProcessTask: { TranscodeTaskSet: TranscodeTaskSet.slice(0, 1) } });
  assert.equal(again.MediaProcessResultSet[0].TranscodeTask.Message, "SUCCESS: the export replaced the file names/AnimalWorldE01_100010.mp4");
});

scenario("the Node.js client, which signs the host without its port, erases a box given in shares of the frame", shared, async () => {
  // With an agent of its own it uses no proxy of the environment.
  const httpProfile = { protocol: "http://", endpoint: new URL(shared.node.http).host, agent: new Agent() };
  const client = (secretKey) => new tencent.mps.v20190612.Client({ credential: { secretId: KEY, secretKey }, profile: { httpProfile } });
  const box = { type: 2, value: "logo", rect: { lt_x: 0.1, lt_y: 0.1, rb_x: 0.4, rb_y: 0.3 } };
  const delogo = { custom_objs: { time_objs: [{ objs: [box] }] }, output_pattern: "干净-{timestamp}" };
  const request = { InputInfo: cos(FILM), OutputDir: "/node/", AiAnalysisTask: { Definition: 25, ExtendedParameter: JSON.stringify({ delogo }) } };
  await assert.rejects(client("wrong").ProcessMedia(request), { code: "AuthFailure.SignatureFailure" });

  const { TaskId } = await client(SECRET).ProcessMedia(request);
  await mps.finished(TaskId);

  const { WorkflowTask } = await client(SECRET).DescribeTaskDetail({ TaskId });
  const { Path } = outputOf(WorkflowTask.AiAnalysisResultSet[0].DeLogoTask);
  assert.match(Path, /^\/node\/干净-20\d{10}\.mp4$/);
  assert.equal((await probe(encodeURI(Path))).video.width, 256);

  // Other work of the same minute gets another name.
  box.rect.rb_x = 0.5;
  const other = await mps.run("ProcessMedia", { ...request, AiAnalysisTask: { Definition: 25, ExtendedParameter: JSON.stringify({ delogo }) } });
  assert.notEqual(outputOf(other.AiAnalysisResultSet[0].DeLogoTask).Path, Path);
});

extended("templates of every kind are created, changed, listed, used on a URL and deleted", shared, async () => {
  const stream = (Height) => ({ Video: { ...VIDEO, Height, Bitrate: 200 }, Audio: AUDIO });
  const templates = {
    Transcode: { Container: "mp4", VideoTemplate: VIDEO, AudioTemplate: AUDIO },
    AdaptiveDynamicStreaming: { Format: "HLS", StreamInfos: [stream(144), stream(72)] },
    SnapshotByTimeOffset: { Width: 128, Format: "png" },
    SampleSnapshot: { SampleType: "Percent", SampleInterval: 50 },
    ImageSprite: { SampleType: "Time", SampleInterval: 1, RowCount: 2, ColumnCount: 2, Width: 128 },
    AnimatedGraphics: { Fps: 5, Width: 128, Quality: 75 },
    Watermark: { Type: "text", XPos: "5%", TextTemplate: { FontType: "arial.ttf", FontSize: "16px", FontColor: "0xFFFFFF", FontAlpha: 1 } },
    QualityControl: { QualityControlItemSet: [{ Type: "NoVoice", Switch: "ON", Duration: 1000 }] },
    LiveRecord: { HLSConfigure: { ItemDuration: 5, Interval: 600 } },
  };
  const number = {};
  for (const [kind, fields] of Object.entries(templates)) {
    const Definition = (number[kind] = await created(kind, { Name: `own ${kind}`, ...fields }));
    await mps.call(`Modify${kind}Template`, { Definition, Comment: "changed", ...(kind === "Transcode" && { VideoTemplate: { Height: 72 } }) });
    const [found, ...others] = (await mps.call(`Describe${kind}Templates`, { Definitions: [Definition] }))[`${kind}TemplateSet`];
    assert.deepEqual([Number(found.Definition), found.Name, found.Comment, others], [Definition, `own ${kind}`, "changed", []]);
    await mps.call(`Describe${kind}Templates`, { Limit: 100 });
  }
  const use = (kind, more) => [{ Definition: number[kind], ...more }];
  const logo = { Definition: 0, RawParameter: { Type: "image", CoordinateOrigin: "BottomRight", ImageTemplate: { ImageContent: byUrl("/logo.png") } } };
  const SimpleAesDrm = { Uri: `${backend.url}/key`, Key: "ab".repeat(16), Vector: "01".repeat(16) };
  const MediaProcessTask = {
    TranscodeTaskSet: use("Transcode", {
      WatermarkSet: [...use("Watermark", { TextContent: "ada" }), logo],
      MosaicSet: [{ XPos: "10%", YPos: "10%" }],
      OverrideParameter: { SubtitleTemplate: { Path: `${backend.url}/a.srt`, FontType: "hei.ttf", FontSize: "10%", FontColor: "0xFFFF00", FontAlpha: 0.9 } },
      EndTimeOffset: 2,
    }),
    AnimatedGraphicTaskSet: use("AnimatedGraphics", { StartTimeOffset: 0, EndTimeOffset: 1 }),
    SnapshotByTimeOffsetTaskSet: use("SnapshotByTimeOffset", { ExtTimeOffsetSet: ["0.6s", "50%"] }),
    SampleSnapshotTaskSet: use("SampleSnapshot"),
    ImageSpriteTaskSet: use("ImageSprite"),
    AdaptiveDynamicStreamingTaskSet: use("AdaptiveDynamicStreaming", { DrmInfo: { Type: "simpleaes", SimpleAesDrm } }),
  };
  const task = await mps.run("ProcessMedia", { InputInfo: byUrl("/a.mp4"), OutputStorage, OutputDir: "/all/", MediaProcessTask });
  const [transcoded, animated, snapshots, samples, sprites, adaptive] = outputs(task);
  assert.deepEqual([transcoded.Path, transcoded.Height, Math.round(transcoded.Duration)], [`/all/a_transcode_${number.Transcode}.mp4`, 72, 2]);
  assert.equal((await probe(animated.Path)).video.codec_name, "gif");
  assert.deepEqual([snapshots.PicInfoSet.length, snapshots.PicInfoSet[0].TimeOffset, (await probe(snapshots.PicInfoSet[1].Path)).video.width], [2, 0.6, 128]);
  assert.deepEqual([samples.ImagePathSet.length, sprites.ImagePathSet.length], [2, 1]);
  assert.equal(`${await download(sprites.WebVttPath)}`.match(/#xywh/g).length, sprites.TotalCount);
  const renditions = (await probe(adaptive.Path)).streams.filter((one) => one.codec_type === "video");
  assert.deepEqual(renditions.map((one) => one.height).sort(), [144, 72]);
  assert.match(`${await download(adaptive.Path.replace(".m3u8", "_0.m3u8"))}`, /METHOD=AES-128/);
  assert.ok(!JSON.stringify(task).includes(SimpleAesDrm.Key));

  for (const [kind, Definition] of Object.entries(number)) {
    await mps.call(`Delete${kind}Template`, { Definition });
    assert.match(await mps.refusal(`Delete${kind}Template`, { Definition }), /^ResourceNotFound.TemplateNotExist/);
  }
});

extended("a film on AWS-S3 is inspected, subtitled, made upright, erased, cut and described", shared, async () => {
  const InputInfo = { Type: "AWS-S3", S3InputInfo: { S3Bucket: Bucket, S3Region: "us-east-1", S3Object: FILM, S3SecretId: "id", S3SecretKey: "never kept" } };
  const analysis = (Definition, extended) => ({ InputInfo, OutputDir: "/smart/", AiAnalysisTask: { Definition, ExtendedParameter: JSON.stringify(extended) } });
  const boxes = { type: 0, time_objs: [{ begin_ms: 0, end_ms: 2000, objs: [{ type: 2, score: 100, rect: { lt_x: 10, lt_y: 10, rb_x: 60, rb_y: 40 } }] }] };
  const FileInfos = [[0, 1], [2, 3]].map(([StartTimeOffset, EndTimeOffset]) => ({ InputInfo, StartTimeOffset, EndTimeOffset }));
  const upright = await mps.run("ProcessMedia", {
    ...analysis(28, { htv: { AlgorithmType: 5, Ratio: "9:16", BlurWeight: 20 } }),
    AiQualityControlTask: { Definition: 10 },
    SmartSubtitlesTask: { Definition: 200 },
  });
  const tall = outputOf(upright.AiAnalysisResultSet[0].HorizontalToVerticalTask);
  assert.deepEqual([tall.Path, tall.OutputStorage.S3OutputStorage.S3Bucket], [`/smart/htv-${upright.TaskId}.mp4`, Bucket]);
  const { video } = await probe(tall.Path);
  assert.ok(Math.abs(video.width / video.height - 9 / 16) < 0.02);
  assert.equal(outputOf(upright.AiQualityControlTaskResult).NoAudio, false);
  assert.match(`${await download(outputOf(upright.SmartSubtitlesTaskResult[0].AsrFullTextTask).SubtitlePath)}`, /^WEBVTT[^]*A tone\./);
  assert.ok(!JSON.stringify(upright).includes("never kept"));

  const erased = await mps.run("ProcessMedia", analysis(24, { delogo: { custom_objs: boxes, output_pattern: "clean" } }));
  assert.equal(outputOf(erased.AiAnalysisResultSet[0].DeLogoTask).Path, "/smart/clean.mp4");

  const cut = await mps.run("EditMedia", { FileInfos, OutputStorage, OutputObjectPath: "/cut/both", TaskNotifyConfig: notify() });
  assert.deepEqual([cut.ErrCode, cut.Output.Path, cut.Input.FileInfoSet.length], [0, "/cut/both.mp4", 2]);
  assert.deepEqual((await mps.call("ParseNotification", { Content: await backend.heard(cut.TaskId) })).EditMediaTaskEvent, cut);
  const { MetaData } = await mps.call("DescribeMediaMetaData", { InputInfo: cos(cut.Output.Path) });
  assert.deepEqual([Math.round(MetaData.Duration), MetaData.VideoStreamSet[0].Codec, MetaData.AudioStreamSet[0].Codec], [2, "h264", "aac"]);
});

extended("a schedule starts for a file that arrives in its folder, and a preset one by its number", shared, async () => {
  const Activities = [
    { ActivityType: "input", ReardriveIndex: [1, 2] },
    { ActivityType: "action-trans", ReardriveIndex: [3], ActivityPara: { TranscodeTask: { Definition: 0, RawParameter: { Container: "flv", VideoTemplate: { ...VIDEO, Codec: "copy" }, AudioTemplate: { ...AUDIO, Codec: "copy" } } } } },
    { ActivityType: "action-AIQualityControl", ReardriveIndex: [3], ActivityPara: { QualityControlTask: { Definition: 20 } } },
    { ActivityType: "output" },
  ];
  const Trigger = { Type: "CosFileUpload", CosFileUploadTrigger: { Bucket, Region: "ap-guangzhou", Dir: "/drop/", Formats: [".mp4"] } };
  const { ScheduleId } = await mps.call("CreateSchedule", { ScheduleName: "Arrivals", Trigger, Activities, TaskNotifyConfig: notify() });
  await mps.call("ModifySchedule", { ScheduleId, OutputDir: "/arrived/" });
  await mps.call("EnableSchedule", { ScheduleId });
  const [described] = (await mps.call("DescribeSchedules", { Status: "Enabled", TriggerType: "CosFileUpload" })).ScheduleInfoSet;
  assert.deepEqual([described.ScheduleId, described.OutputDir, described.TaskNotifyConfig.NotifyKey], [ScheduleId, "/arrived/", undefined]);
  assert.deepEqual(described.Activities.map((one) => one.ActivityType), Activities.map((one) => one.ActivityType));
  await put("/drop/new.mp4", await readFile(source));

  const preset = await mps.run("ProcessMedia", { InputInfo: cos(FILM), OutputDir: "/preset/", ScheduleId: 10101 });
  assert.match(preset.TaskId, /ScheduleTask/);
  assert.match(outputOf(preset.ActivityResultSet[0].ActivityResItem.TranscodeTask).Path, /^\/preset\/AnimalWorldE01_transcode_\d+\.mp4$/);

  const event = await mps.call("ParseNotification", { Content: await backend.heard("/drop/new.mp4") });
  const [remuxed, inspected] = event.ScheduleTaskEvent.ActivityResultSet.map((one) => outputOf(Object.values(one.ActivityResItem)[0]));
  assert.deepEqual([event.Sign, remuxed.Path, inspected.NoVideo], [md5(`${event.Timestamp}ada's key`), "/arrived/new_transcode_0.flv", false]);
  await mps.call("DisableSchedule", { ScheduleId });
  await mps.call("DeleteSchedule", { ScheduleId });
  assert.equal((await mps.call("DescribeSchedules", { ScheduleIds: [ScheduleId] })).TotalCount, 0);
  await mps.call("DescribeSchedules");
});

extended("a live stream is recorded and inspected until it is aborted", shared, async ({ later }) => {
  const silent = await film("silent.mp4", { seconds: 240, video: "color=gray:s=160x90:r=5", audio: "anullsrc=r=8000:cl=mono", more: ["-g", "5"] });
  const encoder = later(passOn(silent, `rtmp://127.0.0.1:${shared.node.base + 11}/live/class`));
  const Url = `${shared.node.http}/live/class.flv`;
  await untilStreaming(Url);
  const Definition = await created("QualityControl", { Name: "Silence", QualityControlItemSet: [{ Type: "NoVoice", Duration: 1000 }] });
  const ScheduleId = await created("LiveRecord", { Name: "Files", MP4Configure: { Interval: 600 } });
  const request = { Url, ScheduleId, AiQualityControlTask: { Definition }, OutputStorage, OutputDir: "/live/", TaskNotifyConfig: notify(), SessionId: "class" };
  const { TaskId } = await mps.call("ProcessLiveStream", request);
  assert.match(TaskId, /live-procedure/);
  const heard = async (type) => mps.call("ParseLiveStreamProcessNotification", { Content: await backend.heard(TaskId, `"NotificationType":"${type}"`) });
  const fault = await heard("AiQualityControlResult");
  assert.deepEqual([fault.SessionId, fault.AiQualityControlResultInfo.QualityControlResultSet[0].Type], ["class", "NoVoice"]);
  assert.ok((await mps.call("DescribeTasks", { Status: "PROCESSING" })).TaskSet.some((task) => task.TaskId === TaskId));
  await mps.call("ManageTask", { TaskId, OperationType: "Abort" });
  const [file] = (await heard("LiveRecordResult")).LiveRecordResultInfo.FileResults;
  assert.match(file.Url, new RegExp(`^/live/${TaskId}/[^/]+/class_record_${ScheduleId}\\.mp4$`));
  assert.equal((await probe(file.Url)).video.width, 160);
  assert.equal((await heard("ProcessEof")).ProcessEofInfo.ErrCode, 0);
  const { LiveScheduleTask } = await mps.finished(TaskId);
  assert.deepEqual(outputOf(LiveScheduleTask.LiveActivityResultSet[0].LiveActivityResItem.LiveRecordTask).FileList, [file]);
  await encoder.close();
});

extended("AiRecognitionTask 10101 sends a stream's speech in callbacks of its own form", shared, async ({ later }) => {
  const talk = await film("talk.mp4", { seconds: 120, video: "color=gray:s=160x90:r=5", audio: "sine=300:r=16000", more: ["-g", "5"] });
  later(passOn(talk, `rtmp://127.0.0.1:${shared.node.base + 11}/live/talk`));
  const Url = `${shared.node.http}/live/talk.flv`;
  await untilStreaming(Url);
  const request = { Url, AiRecognitionTask: { Definition: 10101 }, OutputStorage, OutputDir: "/talk/", TaskNotifyConfig: notify() };
  assert.match(await mps.refusal("ProcessLiveStream", { ...request, AiRecognitionTask: { Definition: 10 } }), /AiRecognitionTask.Definition/);

  const { TaskId } = await mps.call("ProcessLiveStream", request);

  const event = await mps.call("ParseLiveStreamProcessNotification", { Content: await backend.heard(TaskId, "A tone.") });
  const [{ Type, AsrFullTextRecognitionResultSet: [said] }] = event.AiRecognitionResultInfo.ResultSet;
  assert.deepEqual([event.NotificationType, Type, said.Text], ["AiRecognitionResult", "AsrFullTextRecognition", "A tone."]);
  assert.ok(said.EndPtsTime > said.StartPtsTime);
  assert.ok(backend.bodies.some((body) => body.includes('name="language"\r\n\r\nzh\r\n')));
  await mps.call("ManageTask", { TaskId, OperationType: "Abort" });
  await mps.finished(TaskId);
});

/** Three shots of 8 s, and a quiet hum that is loud from 11 to 14 s. */
function threeShots(name, more = []) {
  const shots = ["testsrc2", "smptebars", "rgbtestsrc"].map((pattern, index) => `${pattern}=s=256x144:r=10,trim=duration=8,format=yuv420p[s${index}]`);
  const video = `${shots.join(";")};[s0][s1][s2]concat=n=3`;
  const audio = "anoisesrc=r=16000:a=0.8:c=pink:seed=1,volume='if(between(t,11,14),1,0.03)':eval=frame";
  return film(name, { seconds: 24, video, audio, more });
}

const analysisOf = (Definition, groups) => ({ Definition, ExtendedParameter: JSON.stringify(groups) });

extended("a film is split by shots, its highlight is cut out, and its speech is recognised", shared, async () => {
  await put("/in/shots.mp4", await readFile(await threeShots("shots.mp4")));
  const request = { InputInfo: cos("/in/shots.mp4"), OutputDir: "/scenes/" };

  const split = await mps.run("ProcessMedia", { ...request, AiAnalysisTask: analysisOf(27, { strip: { type: "screen_strip" } }) });
  const { SegmentSet } = outputOf(split.AiAnalysisResultSet[0].SegmentTask);
  assert.equal(split.AiAnalysisResultSet[0].Type, "SegmentRecognition");
  assert.deepEqual(SegmentSet.map((part) => [part.StartTimeOffset, part.EndTimeOffset].map(Math.round)), [[0, 8], [8, 16], [16, 24]]);
  for (const { SegmentUrl, CovImgUrl } of SegmentSet) {
    assert.ok(SegmentUrl.startsWith(`/scenes/strip-${split.TaskId}`), SegmentUrl);
    assert.equal(Math.round((await probe(SegmentUrl)).duration), 8);
    assert.equal((await download(CovImgUrl)).subarray(0, 2).toString("hex"), "ffd8");
  }

  for (const hht of [{ top_clip: 1, force_cls: 5003, need_vad: 1 }, { merge_type: 1, merge_time: 6 }]) {
    const found = await mps.run("ProcessMedia", { ...request, AiAnalysisTask: analysisOf(26, { hht }) });
    const [highlight, ...others] = outputOf(found.AiAnalysisResultSet[0].HighlightTask).HighlightSet;
    assert.deepEqual(others, []);
    assert.ok(highlight.SegmentSet.some((passage) => passage.StartTimeOffset < 12 && passage.EndTimeOffset > 13), JSON.stringify(highlight));
    assert.ok(Math.abs((await probe(highlight.HighlightPath)).duration - highlight.Duration) < 0.3);
  }

  const recognised = await mps.run("ProcessMedia", { InputInfo: cos(FILM), OutputDir: "/said/", AiRecognitionTask: { Definition: 10102 } });
  const { SubtitlePath } = outputOf(recognised.AiRecognitionResultSet[0].AsrFullTextTask);
  assert.match(`${await download(SubtitlePath)}`, /^WEBVTT[^]*A tone\./);
});

extended("the parts of a stream come in callbacks, and are in the bucket", shared, async ({ later }) => {
  const shots = await threeShots("live-shots.mp4", ["-g", "10"]);
  later(passOn(shots, `rtmp://127.0.0.1:${shared.node.base + 11}/live/shots`));
  const Url = `${shared.node.http}/live/shots.flv`;
  await untilStreaming(Url);
  const request = { Url, AiAnalysisTask: analysisOf(27, { strip: { type: "screen_strip" } }), OutputStorage, OutputDir: "/parts/", TaskNotifyConfig: notify() };
  assert.match(await mps.refusal("ProcessLiveStream", { ...request, AiAnalysisTask: { Definition: 22 } }), /AiAnalysisTask.Definition/);

  const { TaskId } = await mps.call("ProcessLiveStream", request);
  await mps.finished(TaskId);

  const event = await mps.call("ParseLiveStreamProcessNotification", { Content: await backend.heard(TaskId, "AiAnalysisResultInfo") });
  const [{ Type, SegmentResultSet }] = event.AiAnalysisResultInfo.ResultSet;
  assert.deepEqual([event.NotificationType, Type, SegmentResultSet.length], ["AiAnalysisResult", "SegmentRecognition", 3]);
  const middle = SegmentResultSet[1];
  assert.equal(Math.round((await probe(middle.SegmentUrl)).duration), 8);
  assert.ok(Math.abs(Date.parse(middle.EndTime) - Date.parse(middle.BeginTime) - 8000) <= 1000);
});

scenario("failures have the API's codes, and finished tasks are listed page by page", shared, async () => {
  const transcode = (task, more) => ({ InputInfo: cos(FILM), MediaProcessTask: { TranscodeTaskSet: [{ Definition: 100010, ...task }] }, ...more });
  const list = ["DescribeTasks", { Status: "FINISH" }];
  for (const [call, expected] of [
    [[...list, { secret: "wrong" }], /^AuthFailure.SignatureFailure/],
    [[...list, { key: "nobody" }], /^AuthFailure.SecretIdNotFound/],
    [[...list, { profile: { unsignedPayload: true } }], /^AuthFailure.SignatureFailure: .*TLS/],
    [["ProcessMedia", transcode({ Definition: 424242 })], /^ResourceNotFound.TemplateNotExist/],
    [["ProcessMedia", transcode({ BlindWatermark: { Definition: 1 } })], /^UnsupportedOperation: .*TranscodeTaskSet\[0\].BlindWatermark/],
    [["ProcessMedia", transcode({}, { InputInfo: byUrl("/a.mp4") })], /^MissingParameter: OutputStorage/],
    [["ProcessMedia", transcode({}, { OutputStorage: { Type: "COS", CosOutputStorage: { Bucket: "other" } } })], /^ResourceNotFound.CosBucketNotExist/],
    [["DescribeTaskDetail", { TaskId: `1-WorkflowTask-${"0".repeat(24)}` }], /^ResourceNotFound.TaskNotFound/],
    [["ModifyTranscodeTemplate", { Definition: 100010, Name: "mine" }], /^InvalidParameterValue.ModifyDefaultTemplate/],
    [["DescribeStreamLinkRegions"], /^UnsupportedOperation/],
  ]) assert.match(await mps.refusal(...call), expected);
  const headers = { "x-tc-action": list[0], "x-tc-timestamp": "1700000000", authorization: `TC3-HMAC-SHA256 Credential=${KEY}/2023-11-14/mps/tc3_request, SignedHeaders=content-type;host, Signature=00` };
  const old = await fetch(shared.node.http, { method: "POST", headers, body: "{}" });
  assert.deepEqual([old.status, (await old.json()).Response.Error.Code], [200, "AuthFailure.SignatureExpire"]);

  const failed = [];
  for (const path of ["/in/none.mp4", "/in/nor.mp4"]) failed.unshift(await mps.run("ProcessMedia", transcode({}, { InputInfo: cos(path) })));
  const { Status, ErrCode, ErrCodeExt } = failed[0].MediaProcessResultSet[0].TranscodeTask;
  assert.deepEqual([failed[0].ErrCode, Status, ErrCode, ErrCodeExt], [60000, "FAIL", 60000, "SourceGone"]);
  const page = (ScrollToken) => mps.call("DescribeTasks", { Status: "FINISH", SubTaskHasFailed: true, Limit: 1, ScrollToken });
  const first = await page();
  const second = await page(first.ScrollToken);
  assert.deepEqual([first.TaskSet[0].TaskId, second.TaskSet[0].TaskId, first.TotalCount, second.ScrollToken], [...failed.map((task) => task.TaskId), 2, ""]);
});

scenario("a page's recording is started, described and stopped by the bodies of the page recorder", shared, async () => {
  const api = new LibraryClient(shared.node);
  const act = (Action, Data, client = api) => client.send("POST", "/v1/pages/action", { Action, Data });
  const Output = { Cos: { TargetDir: "pages", TargetName: "one" }, Vod: { MediaInfo: { MediaName: "One" } } };
  const start = { RecordURL: `${backend.url}/a.srt`, Width: 320, Height: 180, ManualStart: true, CallbackURL: `${backend.url}/events`, Output };
  assert.equal((await act("Start", start, new LibraryClient(shared.node, libraryToken("read")))).status, 403);
  assert.match((await act("Start", { ...start, Output: { Vod: { ProcedureInfo: { Procedure: "none" } } } })).body.detail, /Procedure/);
  const { TaskID } = await api.ask("POST", "/v1/pages/action", { Action: "Start", Data: start });
  assert.equal((await api.ask("GET", `/v1/pages/${TaskID}`)).width, 320);
  assert.equal((await act("Stop", { TaskID })).status, 200);
  const told = JSON.parse(await backend.heard(TaskID));
  assert.deepEqual((await act("Describe", { TaskID })).body, told);
});
