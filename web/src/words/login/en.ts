// Texts of the login form's further methods.

export const en = {
  byPhone: "Continue with a phone number",
  byProvider: "Continue with {provider}",
  displayName: "Your name",
  displayNameHint: "Only for signing up. Others see it in chats and meetings.",
  nameTooLong: "This name is too long.",
  notLoggedIn: "You are not logged in",
  notStarted: "This login was not started in this tab, or is too old.",
  providerRefused: "Your organisation did not log you in.",
  providerFailed: "The login at your organisation does not work at the moment.",
  notAdmitted: "You have no access here.",
  tellAdmin: "An administrator can help if you pass this on: {detail}",
  needsStorage: "This login needs the browser to allow site data.",
  back: "Back to the login",
} as const;
