// The part of React Native that the SDK uses. Its own types would bring the whole framework into the build.
declare module "react-native" {
  export const AppState: {
    addEventListener(type: "change", listener: (state: string) => void): { remove(): void };
  };
}
