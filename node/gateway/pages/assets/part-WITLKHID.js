import"./part-PBE4OPS7.js";var o={searchForLess:"Revisa la ortograf\xEDa o haz una b\xFAsqueda m\xE1s amplia.",howToSetUp:"C\xF3mo configurarlo",cancel:"Cancelar"};export{o as words};
