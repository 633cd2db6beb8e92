// Tencent Cloud's VOD client against a node.

import { strict as assert } from "node:assert";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { after } from "node:test";

import { EAGER, ffmpeg, ffprobe, film, LibraryClient, scratch } from "../../harness/library.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { origin } from "./kit/ingest.mjs";
import { Backend, MpsClient } from "./kit/mps.mjs";

const NEVER = "9999-12-31T23:59:59Z";

let backend;
const shared = stage({
  node: async () => {
    const poster = join(scratch, "poster.png");
    await ffmpeg("-f", "lavfi", "-i", "color=red:s=32x18", "-frames:v", "1", poster);
    const harbour = await film("harbour.mp4", { seconds: 1, size: "160x90" });
    backend = await Backend.listen({ "/harbour.mp4": await readFile(harbour), "/poster.png": await readFile(poster) });
    return { config: "library.private_networks = true", env: EAGER };
  },
});
const vod = new MpsClient(shared, "vod");
const mps = new MpsClient(shared);
after(() => Promise.all([vod.close(), mps.close(), backend?.close()]));

const library = () => new LibraryClient(shared.node);
const basicInfo = async (FileId) => (await vod.call("DescribeMediaInfos", { FileIds: [FileId] })).MediaInfoSet[0].BasicInfo;
const found = async (request) => (await vod.call("SearchMedia", { Filters: ["basicInfo"], ...request })).MediaInfoSet.map(({ BasicInfo }) => BasicInfo.Name);

async function pulled(request) {
  const { TaskId } = await vod.call("PullUpload", { MediaUrl: `${backend.url}/harbour.mp4`, ...request });
  return until(`${TaskId} to finish`, async () => {
    const { Status, PullUploadTask } = await vod.call("DescribeTaskDetail", { TaskId });
    return Status === "FINISH" && PullUploadTask;
  });
}

scenario("classes are the library's categories, also those that have no number there", shared, async () => {
  await until("the library", () => library().ask("POST", "/v1/categories", { name: "Shows" }));
  const [{ ClassId: shows }] = (await vod.call("DescribeAllClass", { SubAppId: 1500 })).ClassInfoSet;
  const { ClassId } = await vod.call("CreateClass", { ParentId: shows, ClassName: "Talk" });
  await vod.call("ModifyClass", { ClassId, ClassName: "Talks" });
  const classes = (await vod.call("DescribeAllClass")).ClassInfoSet.map(({ ParentId, Name, Level, SubClassIdSet }) => [ParentId, Name, Level, SubClassIdSet]);
  assert.deepEqual(classes, [[-1, "Shows", 0, [ClassId]], [shows, "Talks", 1, []]]);
  assert.deepEqual((await library().ask("GET", `/v1/categories/${ClassId}`)).path, ["Shows", "Talks"]);
  assert.match(await vod.refusal("DeleteClass", { ClassId: shows }), /^ResourceInUse/);
  for (const one of [ClassId, shows]) await vod.call("DeleteClass", { ClassId: one });
  assert.match(await vod.refusal("CreateClass", { ParentId: shows, ClassName: "Late" }), /^InvalidParameterValue: ParentId/);
});

scenario("a film is pulled, processed, played, changed, found and deleted", shared, async () => {
  const { ClassId: top } = await vod.call("CreateClass", { ParentId: -1, ClassName: "Travel" });
  const { ClassId } = await vod.call("CreateClass", { ParentId: top, ClassName: "Boats" });
  await library().ask("POST", "/v1/orchestrations", { name: "Remux", steps: [{ kind: "transcode", template: 875 }] });
  const request = { MediaName: "Harbour", ClassId, Procedure: "Remux", ExpireTime: "2099-01-01T00:00:00+08:00", SourceContext: "order 7", SessionId: "once" };
  const { FileId, FileUrl, ErrCode, MetaData, MediaBasicInfo } = await pulled(request);
  assert.deepEqual([ErrCode, MetaData.Height, (await ffprobe(FileUrl)).video.height], [0, 90, 90]);
  assert.deepEqual([MediaBasicInfo.ClassPath, MediaBasicInfo.ExpireTime, MediaBasicInfo.SourceInfo], ["Travel-Boats", "2098-12-31T16:00:00Z", { SourceType: "Upload", SourceContext: "order 7" }]);
  assert.match(await vod.refusal("PullUpload", { MediaUrl: `${backend.url}/harbour.mp4`, SessionId: "once" }), /^InvalidParameterValue.SessionId/);
  const media = await until("the procedure's result", async () => {
    const { MediaInfoSet: [media], NotExistFileIdSet } = await vod.call("DescribeMediaInfos", { FileIds: ["5285890784", FileId] });
    assert.deepEqual(NotExistFileIdSet, ["5285890784"]);
    return media.TranscodeInfo.TranscodeSet.length > 0 && media;
  });
  const urls = [...media.TranscodeInfo.TranscodeSet, ...media.AdaptiveDynamicStreamingInfo.AdaptiveDynamicStreamingSet].map(({ Url }) => Url);
  assert.deepEqual(await Promise.all([...urls, media.BasicInfo.CoverUrl].map(async (url) => (await fetch(url)).status)), [200, 200, 200, 200]);

  const other = await pulled({ ExpireTime: NEVER });
  await vod.call("ModifyMediaInfo", { FileId, AddTags: ["sea", "old"], Description: "Ferries at dawn", ExpireTime: NEVER });
  await vod.call("ModifyMediaInfo", { FileId, AddTags: ["new"], DeleteTags: ["old"] });
  const { TagSet, ExpireTime, Description, ClassName } = await basicInfo(FileId);
  assert.deepEqual([TagSet, ExpireTime, Description, ClassName], [["sea", "new"], NEVER, "Ferries at dawn", "Boats"]);
  const missing = await pulled({ MediaUrl: `${backend.url}/missing.mp4` });
  assert.deepEqual([missing.ErrCode, missing.FileId], [60000, undefined]);

  assert.deepEqual(await found({}), ["harbour.mp4", "Harbour"]);
  assert.deepEqual(await found({ Sort: { Field: "CreateTime", Order: "Asc" }, Offset: 1, NamePrefixes: ["harb"], SourceTypes: ["Record", "Upload"] }), ["harbour.mp4"]);
  for (const one of [{ ClassIds: [top] }, { Tags: ["sea", "air"] }, { Text: "ferries" }, { FileIds: [FileId] }]) assert.deepEqual(await found(one), ["Harbour"]);
  for (const none of [{ Names: ["ferries"] }, { CreateTime: { Before: "2020-01-01T00:00:00Z" } }, { SourceType: "Record" }]) assert.deepEqual(await found(none), []);

  await vod.call("ModifyMediaInfo", { FileId, ClassId: 0, ClearTags: 1 });
  assert.deepEqual(await basicInfo(FileId).then((basic) => [basic.ClassId, basic.TagSet]), [0, []]);
  await vod.call("DeleteMedia", { FileId: other.FileId });
  assert.match(await vod.refusal("DeleteMedia", { FileId: other.FileId }), /^ResourceNotFound/);
  assert.equal((await vod.call("SearchMedia", {})).TotalCount, 1);

  await library().ask("PUT", `/v1/assets/${FileId}/review`, { verdict: "block" });
  assert.equal((await basicInfo(FileId)).Status, "Forbidden");
  await vod.call("DeleteMedia", { FileId });
  const again = await pulled(request);
  assert.notEqual(again.FileId, FileId);
  await until("the procedure to run for the new asset", async () => {
    const { files } = await library().ask("GET", `/v1/assets/${again.FileId}/files`);
    return files.some(({ role }) => role === "transcode");
  });
});

/** Pulls and confirms events until one of them passes. */
function pulledEvent(name, passes) {
  return until(name, async () => {
    const { EventSet } = await vod.call("PullEvents");
    if (EventSet.length > 0) await vod.call("ConfirmEvents", { EventHandles: EventSet.map(({ EventHandle }) => EventHandle) });
    return EventSet.find(passes);
  }, 200_000);
}

scenario("a pull whose procedure protects the film lasts until that plays, and names the procedure's task", shared, async () => {
  const { FileId, FileUrl, MediaBasicInfo, ProcedureTaskId } = await pulled({ Procedure: "SimpleAesEncryptPreset" });
  assert.deepEqual([(await fetch(FileUrl)).status, MediaBasicInfo.Status], [200, "Normal"]);
  assert.equal((await vod.finished(ProcedureTaskId)).ProcedureTask.FileId, FileId);
  const { PullCompleteEvent } = await pulledEvent("the fetch's event", (event) => event.PullCompleteEvent?.FileId === FileId);
  assert.equal(PullCompleteEvent.ProcedureTaskId, ProcedureTaskId);
  await vod.call("DeleteMedia", { FileId });

  const picture = { watermarks: [{ image: { url: `${backend.url}/missing.png` } }] };
  await library().ask("POST", "/v1/orchestrations", { name: "Lost logo", steps: [{ kind: "adaptive", parameters: { picture } }] });
  const stopped = await pulled({ Procedure: "Lost logo" });
  assert.equal(stopped.ErrCode, 60000);
  assert.match(stopped.Message, /picture\.watermarks: .*404/);
  const failure = await pulledEvent("the stopped fetch's event", (event) => event.PullCompleteEvent?.FileId === stopped.FileId);
  assert.equal(failure.PullCompleteEvent.ErrCode, 60000);
  await vod.call("DeleteMedia", { FileId: stopped.FileId });
});

scenario("the event of a pull names the URL that plays once its procedure has protected the film", shared, async ({ later }) => {
  const logo = await readFile(join(scratch, "poster.png"));
  let release;
  const released = new Promise((resolve) => (release = resolve));
  const slow = later(await origin({ "/logo.png": (_, response) => released.then(() => response.end(logo)) }));
  const picture = { watermarks: [{ image: { url: `${slow.url}/logo.png` } }] };
  await library().ask("POST", "/v1/orchestrations", { name: "Slow logo", steps: [{ kind: "adaptive", parameters: { picture } }] });
  const { TaskId } = await vod.call("PullUpload", { MediaUrl: `${backend.url}/harbour.mp4`, Procedure: "Slow logo" });

  const { FileId, FileUrl } = (await pulledEvent("the fetch's event", (event) => event.PullCompleteEvent?.TaskId === TaskId)).PullCompleteEvent;
  assert.match(FileUrl, /index\.m3u8/);
  assert.equal((await fetch(FileUrl)).status, 409);
  release();
  await until("the URL to play", async () => (await fetch(FileUrl)).ok);
  await vod.call("DeleteMedia", { FileId });
});

scenario("a lecture is processed, reported by events, and given a cover and subtitles", shared, async () => {
  const { FileId } = await pulled({ MediaName: "Lecture" });
  const { PullCompleteEvent } = await pulledEvent("the fetch's event", (event) => event.PullCompleteEvent?.FileId === FileId);
  assert.equal(PullCompleteEvent.MediaBasicInfo.Name, "Lecture");
  assert.deepEqual([await found({ FileIds: [FileId], Categories: ["Video", "Image"] }), await found({ Categories: ["Audio"] })], [["Lecture"], []]);

  const MediaProcessTask = {
    TranscodeTaskSet: [{ Definition: 875, TraceWatermark: { Switch: "OFF" } }, { Definition: 100210 }],
    SnapshotByTimeOffsetTaskSet: [{ Definition: 10, TimeOffsetSet: [400] }],
    ImageSpriteTaskSet: [{ Definition: 10 }],
  };
  const { TaskId } = await vod.call("ProcessMedia", { FileId, MediaProcessTask, SessionContext: "week 1" });
  const { ProcedureStateChangeEvent: task } = await pulledEvent("the task's event", (event) => event.ProcedureStateChangeEvent?.TaskId === TaskId);
  assert.deepEqual([task.Status, task.FileId, task.SessionContext], ["FINISH", FileId, "week 1"]);
  const [mp4, snapshots, sprites, hls] = task.MediaProcessResultSet.map(({ Type, ...result }) => Object.values(result)[0].Output);
  const [picture] = snapshots.PicInfoSet;
  assert.deepEqual([mp4.Definition, hls.Definition, picture.TimeOffset], [875, 100210, 400]);
  const urls = [mp4.Url, hls.Url, picture.Url, sprites.WebVttUrl, ...sprites.ImageUrlSet];
  assert.deepEqual(await Promise.all(urls.map(async (url) => (await fetch(url)).status)), [200, 200, 200, 200, 200]);

  await library().ask("POST", "/v1/orchestrations", { name: "Copy", steps: [{ kind: "transcode", template: 875 }] });
  const { TaskType, ProcedureTask } = await vod.finished((await vod.call("ProcessMediaByProcedure", { FileId, ProcedureName: "Copy" })).TaskId);
  assert.deepEqual([TaskType, ProcedureTask.MediaProcessResultSet[0].TranscodeTask.Status], ["Procedure", "SUCCESS"]);

  const CoverData = Buffer.from(await (await fetch(picture.Url)).arrayBuffer()).toString("base64");
  const subtitles = { Name: "English", Language: "en", Format: "vtt", Content: btoa("WEBVTT\n\n00:00.000 --> 00:01.000\nWelcome.\n") };
  assert.match(await vod.refusal("ModifyMediaInfo", { FileId, Name: "Lost", CoverData: btoa("text") }), /^InvalidParameterValue: CoverData/);
  const { CoverUrl, AddedSubtitleSet } = await vod.call("ModifyMediaInfo", { FileId, CoverData, AddSubtitles: [subtitles] });
  const info = async () => (await vod.call("DescribeMediaInfos", { FileIds: [FileId] })).MediaInfoSet[0];
  const { BasicInfo, SubtitleInfo: { SubtitleSet: [track] } } = await info();
  const pathOf = (url) => new URL(url).pathname;
  assert.deepEqual([BasicInfo.Name, pathOf(BasicInfo.CoverUrl)], ["Lecture", pathOf(CoverUrl)]);
  assert.notEqual(pathOf(CoverUrl), pathOf(PullCompleteEvent.MediaBasicInfo.CoverUrl));
  assert.deepEqual([track.Id, track.Name, track.Source], [AddedSubtitleSet[0].Id, "English", "UserUploaded"]);
  assert.match(await (await fetch(track.Url)).text(), /Welcome/);
  const second = { ...subtitles, Name: "Easy English" };
  assert.match(await vod.refusal("ModifyMediaInfo", { FileId, AddSubtitles: [second] }), /name it in DeleteSubtitleIds/);
  const replacing = { FileId, DeleteSubtitleIds: [track.Id] };
  assert.match(await vod.refusal("ModifyMediaInfo", { ...replacing, AddSubtitles: [subtitles, second] }), /one track for each language/);
  const { AddedSubtitleSet: [{ Id }] } = await vod.call("ModifyMediaInfo", { ...replacing, AddSubtitles: [second] });
  await vod.call("ModifyMediaInfo", { FileId, DeleteSubtitleIds: [Id] });
  assert.deepEqual((await info()).SubtitleInfo.SubtitleSet, []);
});

scenario("a lecture is encrypted, given a cover and key frames, and banned for a while", shared, async () => {
  const { FileId, MediaBasicInfo } = await pulled({});
  const { TranscodeTemplateSet } = await vod.call("DescribeTranscodeTemplates", { SubAppId: 1500, Definitions: [100030] });
  assert.deepEqual(TranscodeTemplateSet.map(({ VideoTemplate }) => VideoTemplate.Height), [720]);

  const cover = { Definition: 10, PositionType: "Percent", PositionValue: 50 };
  const MediaProcessTask = { CoverBySnapshotTaskSet: [cover], AdaptiveDynamicStreamingTaskSet: [{ Definition: 12 }] };
  const { ProcedureTask } = await vod.finished((await vod.call("ProcessMedia", { FileId, MediaProcessTask })).TaskId);
  const [{ CoverBySnapshotTask }, { AdaptiveDynamicStreamingTask }] = ProcedureTask.MediaProcessResultSet;
  const { Definition, DrmType, Url } = AdaptiveDynamicStreamingTask.Output;
  assert.deepEqual([CoverBySnapshotTask.Input, Definition, DrmType], [cover, 12, "SimpleAES"]);
  const [before, made, shown] = [MediaBasicInfo, CoverBySnapshotTask.Output, await basicInfo(FileId)].map(({ CoverUrl }) => new URL(CoverUrl).pathname);
  assert.deepEqual([shown, shown === before], [made, false]);
  const rendition = (await (await fetch(Url)).text()).trim().split("\n").at(-1);
  assert.match(await (await fetch(new URL(rendition, Url))).text(), /METHOD=AES-128/);

  const keyFramesAfter = async (change) => {
    await vod.call("ModifyMediaInfo", { FileId, ...change });
    const { MediaInfoSet } = await vod.call("DescribeMediaInfos", { FileIds: [FileId], Filters: ["keyFrameDescInfo"] });
    return MediaInfoSet[0].KeyFrameDescInfo.KeyFrameDescSet;
  };
  const [opening, middle, close] = [[0, "Q&A <live>"], [0.29, "中文"], [0.7, "Close"]].map(([TimeOffset, Content]) => ({ TimeOffset, Content }));
  assert.deepEqual(await keyFramesAfter({ AddKeyFrameDescs: [middle, opening, { ...close, Content: "Old" }] }).then(({ length }) => length), 3);
  assert.deepEqual(await keyFramesAfter({ AddKeyFrameDescs: [close] }), [opening, middle, close]);
  assert.deepEqual(await keyFramesAfter({ DeleteKeyFrameDescs: [0.29] }), [opening, close]);
  assert.match(await (await fetch(library().url((await library().play(FileId)).chapters))).text(), /00\.700 --> .*\nClose/);
  assert.match(await vod.refusal("ModifyMediaInfo", { FileId, AddKeyFrameDescs: [{ ...close, TimeOffset: 9 }] }), /AddKeyFrameDescs.*after the video's end/);
  assert.deepEqual(await keyFramesAfter({ ClearKeyFrameDescs: 1 }), []);

  const statusAfter = async (Operation) => {
    const { NotExistFileIdSet } = await vod.call("ForbidMediaDistribution", { FileIds: [FileId, "5285890784"], Operation });
    assert.deepEqual(NotExistFileIdSet, ["5285890784"]);
    return [(await basicInfo(FileId)).Status, (await fetch(Url)).ok];
  };
  assert.deepEqual(await statusAfter("forbid"), ["Forbidden", false]);
  assert.deepEqual(await statusAfter("recover"), ["Normal", true]);
  await statusAfter("forbid");
  await library().ask("DELETE", `/v1/assets/${FileId}/publication`);
  assert.deepEqual(await statusAfter("recover"), ["Forbidden", false]);
});

scenario("a paid lecture arrives with its cover, and plays when the preset procedure has encrypted it", shared, async () => {
  const request = { MediaUrl: `${backend.url}/harbour.mp4`, Procedure: "SimpleAesEncryptPreset", SessionId: "paid" };
  for (const name of ["missing.png", "harbour.mp4"]) {
    assert.match(await vod.refusal("PullUpload", { ...request, CoverUrl: `${backend.url}/${name}` }), /^InvalidParameterValue.*CoverUrl/);
  }

  const { FileId } = await pulled({ ...request, CoverUrl: `${backend.url}/poster.png` });
  const { ProcedureStateChangeEvent: task } = await pulledEvent("the procedure's event", (event) => event.ProcedureStateChangeEvent?.FileId === FileId);
  const [{ AdaptiveDynamicStreamingTask }, { ImageSpriteTask }] = task.MediaProcessResultSet;
  assert.deepEqual([AdaptiveDynamicStreamingTask.Output.DrmType, ImageSpriteTask.Status], ["SimpleAES", "SUCCESS"]);
  const { Type, Status, CoverUrl } = await basicInfo(FileId);
  assert.deepEqual([Type, Status, (await ffprobe(CoverUrl)).video.width], ["m3u8", "Normal", 32]);
});

scenario("a transcode with a watermark by the MPS API closes the original", shared, async () => {
  const { FileId } = await pulled({});
  const TextTemplate = { FontType: "arial.ttf", FontSize: "16px", FontColor: "0xFFFFFF", FontAlpha: 1 };
  const { Definition } = await mps.call("CreateWatermarkTemplate", { Type: "text", TextTemplate });
  const TranscodeTaskSet = [{ Definition: 100010, WatermarkSet: [{ Definition, TextContent: "Course" }] }];
  await mps.run("ProcessMedia", { InputInfo: { Type: "VOD", VODInputInfo: { FileId } }, MediaProcessTask: { TranscodeTaskSet } });

  const [{ files }, urls] = [await library().ask("GET", `/v1/assets/${FileId}/files`), await library().play(FileId)];
  const offered = new Set(files.filter(({ id }) => urls.files[id]).map(({ role }) => role));
  assert.deepEqual([...offered].sort(), ["cover", "rendition", "transcode"]);
});

scenario("hot words are a glossary template, which a template of subtitles keeps from being deleted", shared, async () => {
  const { HotwordsId } = await mps.call("CreateAsrHotwords", { Type: 0, Name: "terms", Content: "key|5,Kubernetes|10" });
  await mps.call("ModifyAsrHotwords", { HotwordsId, Content: "key|5,Kubernetes|11,etcd|7" });
  const { HotWords, Content } = await mps.call("DescribeAsrHotwords", { Name: "terms", OrderBy: "Weight", OrderType: 1 });
  assert.deepEqual([HotWords.map(({ Text }) => Text), Content], [["Kubernetes", "etcd", "key"], "key|5,Kubernetes|11,etcd|7"]);

  const AsrHotWordsConfigure = { Switch: "ON", LibraryId: HotwordsId };
  const { Definition } = await mps.call("CreateSmartSubtitleTemplate", { Name: "Lectures", VideoSrcLanguage: "en", SubtitleType: 0, AsrHotWordsConfigure });
  const { SmartSubtitleTemplateSet: [template] } = await mps.call("DescribeSmartSubtitleTemplates", { Definitions: [Definition] });
  assert.deepEqual(template.AsrHotWordsConfigure, AsrHotWordsConfigure);
  const { AsrHotwordsSet } = await mps.call("DescribeAsrHotwordsList", {});
  assert.deepEqual(AsrHotwordsSet.map(({ Name, Status, WordCount }) => [Name, Status, WordCount]), [["terms", 1, 3]]);
  assert.match(await mps.refusal("DeleteAsrHotwords", { HotwordsId }), /^ResourceInUse/);

  await mps.call("ModifySmartSubtitleTemplate", { Definition, AsrHotWordsConfigure: { Switch: "OFF" } });
  await mps.call("DeleteAsrHotwords", { HotwordsId });
  assert.match(await mps.refusal("DescribeAsrHotwords", { HotwordsId }), /^ResourceNotFound/);
});
