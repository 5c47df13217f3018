// Generated from the .lua files by `npm run lua`. Do not edit.
export const SCRIPT_HASHES = {
  COMPARE_AND_SWAP: "ba9a006d9660d8d6b9e7ba15b7d72bd20ecce091",
  READ_EXPIRY: "1c64b2fbd928effab890e1b7bb8946b6270ae70d",
  READ_IDLE: "2763e4a4b8e412186eb2e746424f677c39ad8d9f",
  READ_TTLS: "3ba777dbe9b5f1c078d64b69089fd3156337d0b7",
  READ: "e2dde987c35053982ee4e41bff3e162b35aadc06",
  RELEASE_BY_RECIPE: "da105a8f6888e8b035f0b5b0d512d034ab57004a",
};
