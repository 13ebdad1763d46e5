using System.Text;

namespace Waverless.Cli.Dev;

/// <summary>Output of a running command.</summary>
internal sealed class LiveText : TextWriter
{
    private readonly Lock _gate = new();
    private readonly StringBuilder _text = new();

    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value)
    {
        lock (_gate)
        {
            _text.Append(value);
        }
    }

    public override void Write(string? value)
    {
        lock (_gate)
        {
            _text.Append(value);
        }
    }

    public override void WriteLine(string? value) => Write(value + "\n");

    public override string ToString()
    {
        lock (_gate)
        {
            return _text.ToString();
        }
    }

    /// <summary>Waits until the output contains a text, and returns all output.</summary>
    public async Task<string> UntilAsync(string expected) =>
        await Eventually.ReadAsync(
            () => Task.FromResult(ToString()),
            text => text.Contains(expected, StringComparison.Ordinal),
            $"'{expected}' is printed"
        );
}
