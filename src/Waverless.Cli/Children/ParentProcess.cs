namespace Waverless.Cli.Children;

/// <summary>
/// Connection of a child process to the tool that started it, over standard input and output.
/// </summary>
internal sealed class ParentProcess(TextReader input, TextWriter output)
{
    private readonly Lock _gate = new();

    /// <summary>Reads the next line. Null if the parent has ended or closed the input.</summary>
    public ValueTask<string?> ReadLineAsync(CancellationToken ct) => input.ReadLineAsync(ct);

    /// <summary>Writes a line. Thread-safe. Does not throw if the parent has ended.</summary>
    public void WriteLine(string line)
    {
        lock (_gate)
        {
            try
            {
                output.WriteLine(line);
                output.Flush();
            }
            catch (IOException)
            {
                // Ignore the error. The parent has ended, so the input ends too, which stops this
                // process.
            }
        }
    }
}
