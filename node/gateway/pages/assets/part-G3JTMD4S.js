var e={isOperator:!1};export{e as a};
