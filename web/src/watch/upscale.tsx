// Upscaling and sharpening of a video that is shown larger than it is, by WebGL 2 on a canvas over it.

import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";

/** The canvas has at most this many pixels. The browser scales it beyond that. */
const PIXELS_MAX = 2560 * 1440;
/** A video that is enlarged less is left to the browser. */
const SCALE_MIN = 1.1;

/** One triangle that covers the canvas. */
const VERTEX_SHADER = `#version 300 es
out vec2 place;
void main() {
  vec2 corner = vec2(gl_VertexID & 1, gl_VertexID >> 1) * 2.0;
  place = vec2(corner.x, 1.0 - corner.y);
  gl_Position = vec4(corner * 2.0 - 1.0, 0.0, 1.0);
}`;

/**
 * Two cubic filters weigh the same 4 x 4 pixels: Catmull-Rom interpolates, and the B-spline blurs. Their difference is
 * an unsharp mask. The result stays within the range of the four nearest pixels, so edges get no halos.
 */
const FRAGMENT_SHADER = `#version 300 es
precision highp float;
const float SHARPENING = 0.8;
uniform sampler2D frame;
in vec2 place;
out vec4 colour;

vec4 catmullRom(float t) {
  return vec4(((2.0 - t) * t - 1.0) * t, (3.0 * t - 5.0) * t * t + 2.0, ((4.0 - 3.0 * t) * t + 1.0) * t, (t - 1.0) * t * t) / 2.0;
}

vec4 bSpline(float t) {
  float s = 1.0 - t;
  return vec4(s * s * s, (3.0 * t - 6.0) * t * t + 4.0, (3.0 * s - 6.0) * s * s + 4.0, t * t * t) / 6.0;
}

void main() {
  ivec2 size = textureSize(frame, 0);
  vec2 position = place * vec2(size) - 0.5;
  ivec2 first = ivec2(floor(position)) - 1;
  vec2 t = fract(position);
  mat4 sharpWeights = outerProduct(catmullRom(t.x), catmullRom(t.y));
  mat4 softWeights = outerProduct(bSpline(t.x), bSpline(t.y));

  vec3 sharp = vec3(0.0);
  vec3 soft = vec3(0.0);
  vec3 darkest = vec3(1.0);
  vec3 brightest = vec3(0.0);
  for (int y = 0; y < 4; y++) {
    for (int x = 0; x < 4; x++) {
      vec3 pixel = texelFetch(frame, clamp(first + ivec2(x, y), ivec2(0), size - 1), 0).rgb;
      sharp += pixel * sharpWeights[y][x];
      soft += pixel * softWeights[y][x];
      if (x > 0 && x < 3 && y > 0 && y < 3) {
        darkest = min(darkest, pixel);
        brightest = max(brightest, pixel);
      }
    }
  }
  colour = vec4(clamp(sharp + SHARPENING * (sharp - soft), darkest, brightest), 1.0);
}`;

/** `failed` is called when the browser cannot do it, or no longer. */
export function Upscaled({ video, failed }: { video: HTMLVideoElement; failed: () => void }): JSX.Element {
  const canvas = useRef<HTMLCanvasElement>(null);

  useEffect(() => {
    const stop = canvas.current && follow(video, canvas.current, failed);
    if (!stop) failed();
    return stop ?? undefined;
  }, [video]);

  return <canvas class="screen-upscaled" ref={canvas} />;
}

/** Draws every frame of the video until the returned function is called. Undefined: the browser cannot. */
function follow(video: HTMLVideoElement, canvas: HTMLCanvasElement, failed: () => void): (() => void) | undefined {
  const gl = canvas.getContext("webgl2", { alpha: false, antialias: false, depth: false });
  if (gl === null || !("requestVideoFrameCallback" in video) || !prepare(gl)) return undefined;

  let request = 0;
  const onFrame = (): void => {
    draw(gl, video, canvas);
    request = video.requestVideoFrameCallback(onFrame);
  };
  onFrame();

  // A paused video has no next frame.
  const sizes = new ResizeObserver(() => draw(gl, video, canvas));
  sizes.observe(video);
  canvas.addEventListener("webglcontextlost", failed);

  return () => {
    canvas.removeEventListener("webglcontextlost", failed);
    sizes.disconnect();
    video.cancelVideoFrameCallback(request);
    gl.getExtension("WEBGL_lose_context")?.loseContext();
  };
}

/** Makes the program and the texture current. False: the shaders did not compile. */
function prepare(gl: WebGL2RenderingContext): boolean {
  const program = gl.createProgram();
  for (const [kind, source] of [
    [gl.VERTEX_SHADER, VERTEX_SHADER],
    [gl.FRAGMENT_SHADER, FRAGMENT_SHADER],
  ] as const) {
    const shader = gl.createShader(kind);
    if (shader === null) return false;
    gl.shaderSource(shader, source);
    gl.compileShader(shader);
    gl.attachShader(program, shader);
  }
  gl.linkProgram(program);
  if (!gl.getProgramParameter(program, gl.LINK_STATUS)) return false;

  gl.useProgram(program);
  gl.bindTexture(gl.TEXTURE_2D, gl.createTexture());
  // The default filter needs mipmaps, without which the texture reads as black.
  gl.texParameteri(gl.TEXTURE_2D, gl.TEXTURE_MIN_FILTER, gl.NEAREST);
  return true;
}

function draw(gl: WebGL2RenderingContext, video: HTMLVideoElement, canvas: HTMLCanvasElement): void {
  const { videoWidth, videoHeight, clientWidth, clientHeight } = video;
  const shown = Math.min(clientWidth / videoWidth, clientHeight / videoHeight) * devicePixelRatio;
  const scale = Math.min(shown, Math.sqrt(PIXELS_MAX / (videoWidth * videoHeight)));
  canvas.hidden = videoWidth === 0 || video.readyState < HTMLMediaElement.HAVE_CURRENT_DATA || scale < SCALE_MIN;
  if (canvas.hidden) return;

  const width = Math.round(videoWidth * scale);
  const height = Math.round(videoHeight * scale);
  if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });

  gl.viewport(0, 0, width, height);
  gl.texImage2D(gl.TEXTURE_2D, 0, gl.RGBA, gl.RGBA, gl.UNSIGNED_BYTE, video);
  gl.drawArrays(gl.TRIANGLES, 0, 3);
}
