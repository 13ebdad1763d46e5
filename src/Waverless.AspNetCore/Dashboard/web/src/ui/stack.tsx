/** The full text of an exception, collapsed. Shows nothing if there is none. */
export const StackTrace = ({ text }: { text: string | null | undefined }) =>
  text ? (
    <details>
      <summary>Stack trace</summary>
      <pre>{text}</pre>
    </details>
  ) : null;
