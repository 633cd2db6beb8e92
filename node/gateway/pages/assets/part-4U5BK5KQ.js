import"./part-PBE4OPS7.js";var e={searchForLess:"Pr\xFCfen Sie die Schreibweise, oder suchen Sie allgemeiner.",howToSetUp:"Anleitung zur Einrichtung",cancel:"Abbrechen"};export{e as words};
