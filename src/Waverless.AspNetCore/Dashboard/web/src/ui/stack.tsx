/** The full text of an exception, collapsed by default. Shows nothing if there is none. */
export const StackTrace = ({
  text,
  isOpen,
}: {
  text: string | null | undefined;
  isOpen?: boolean;
}) =>
  text ? (
    <details open={isOpen}>
      <summary>Stack trace</summary>
      <pre tabIndex={0}>{text}</pre>
    </details>
  ) : null;
