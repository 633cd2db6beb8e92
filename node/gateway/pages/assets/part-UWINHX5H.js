import{f as d,h as u,j as f}from"./part-CZ65TYKO.js";import"./part-PBE4OPS7.js";var E=2560*1440,p=1.1,v=`#version 300 es
out vec2 place;
void main() {
  vec2 corner = vec2(gl_VertexID & 1, gl_VertexID >> 1) * 2.0;
  place = vec2(corner.x, 1.0 - corner.y);
  gl_Position = vec4(corner * 2.0 - 1.0, 0.0, 1.0);
}`,x=`#version 300 es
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
}`;function b({video:e,failed:t}){let o=u(null);return d(()=>{let r=o.current&&R(e,o.current,t);return r||t(),r??void 0},[e]),f("canvas",{class:"screen-upscaled",ref:o})}function R(e,t,o){let r=t.getContext("webgl2",{alpha:!1,antialias:!1,depth:!1});if(r===null||!("requestVideoFrameCallback"in e)||!T(r))return;let n=0,i=()=>{m(r,e,t),n=e.requestVideoFrameCallback(i)};i();let s=new ResizeObserver(()=>m(r,e,t));return s.observe(e),t.addEventListener("webglcontextlost",o),()=>{t.removeEventListener("webglcontextlost",o),s.disconnect(),e.cancelVideoFrameCallback(n),r.getExtension("WEBGL_lose_context")?.loseContext()}}function T(e){let t=e.createProgram();for(let[o,r]of[[e.VERTEX_SHADER,v],[e.FRAGMENT_SHADER,x]]){let n=e.createShader(o);if(n===null)return!1;e.shaderSource(n,r),e.compileShader(n),e.attachShader(t,n)}return e.linkProgram(t),e.getProgramParameter(t,e.LINK_STATUS)?(e.useProgram(t),e.bindTexture(e.TEXTURE_2D,e.createTexture()),e.texParameteri(e.TEXTURE_2D,e.TEXTURE_MIN_FILTER,e.NEAREST),!0):!1}function m(e,t,o){let{videoWidth:r,videoHeight:n,clientWidth:i,clientHeight:s}=t,h=Math.min(i/r,s/n)*devicePixelRatio,c=Math.min(h,Math.sqrt(E/(r*n)));if(o.hidden=r===0||t.readyState<HTMLMediaElement.HAVE_CURRENT_DATA||c<p,o.hidden)return;let a=Math.round(r*c),l=Math.round(n*c);(o.width!==a||o.height!==l)&&Object.assign(o,{width:a,height:l}),e.viewport(0,0,a,l),e.texImage2D(e.TEXTURE_2D,0,e.RGBA,e.RGBA,e.UNSIGNED_BYTE,t),e.drawArrays(e.TRIANGLES,0,3)}export{b as Upscaled};
