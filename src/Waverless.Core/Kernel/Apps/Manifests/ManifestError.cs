namespace Waverless.Apps;

/// <summary>An error in a manifest.</summary>
/// <param name="File">Name of the file, as passed to the reader.</param>
/// <param name="Line">Line number, starting at 1.</param>
/// <param name="Column">Column number, starting at 1.</param>
/// <param name="Message">Description of the error.</param>
/// <param name="Expected">Expected content. Null if the message already contains it.</param>
public sealed record ManifestError(
    string File,
    int Line,
    int Column,
    string Message,
    string? Expected = null
)
{
    /// <summary>
    /// Returns the error in the format of compiler messages: <c>file(line,column): message;
    /// expected ...</c>.
    /// </summary>
    public override string ToString() =>
        Expected is null
            ? $"{File}({Line},{Column}): {Message}"
            : $"{File}({Line},{Column}): {Message}; expected {Expected}";
}
