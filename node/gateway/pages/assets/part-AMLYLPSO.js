import"./part-PBE4OPS7.js";var o={verified:"\u5DF2\u9A8C\u8BC1",explanation:"\u8FD9\u662F\u5176\u767B\u5F55\u8D26\u53F7\u7684\u540D\u79F0\u3002"};export{o as words};
