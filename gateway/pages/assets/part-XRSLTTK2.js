var o=`/* The sign-in page, an operator's own account, and the tabs Operators and Audit log. */

.sign-in,
.sign-in form {
  display: grid;
  gap: 14px;
  min-width: 0;
}

.sign-in h1 {
  font-size: 1.5rem;
}

.sign-in > form + :is(form, .note),
.sign-in > details {
  padding-block-start: 14px;
  border-block-start: 1px solid var(--line);
}

.sign-in summary {
  padding-block: 6px;
  color: var(--muted);
  cursor: pointer;
}

.sign-in [aria-disabled="true"] {
  cursor: progress;
}

.own-account {
  width: min(400px, 100% - 32px);
  padding: 20px;
  border: 1px solid var(--line);
  border-radius: 14px;
  background: var(--surface);
  color: var(--text);
  overflow-wrap: anywhere;
}

.own-account::backdrop {
  background: rgb(0 0 0 / 45%);
}

.issued {
  padding: 10px 14px;
  border-radius: 10px;
  background: color-mix(in srgb, var(--good) 13%, var(--surface));
}

.issued code,
.table .wraps {
  white-space: normal;
  overflow-wrap: anywhere;
}

.issued code {
  font-weight: 600;
  user-select: all;
}

.role-choice {
  display: flex;
  align-items: center;
  gap: 6px;
}

.role-choice select {
  width: auto;
  min-height: 34px;
  padding-block: 3px;
}

.roles {
  display: grid;
  gap: 6px;
  margin: 0;
}

.roles dt {
  font-weight: 600;
}

.roles dd {
  margin: 0;
}
`;export{o as a};
