using System.Text;

namespace Waverless.Scripts.Engine;

/// <summary>Writes the console's output to the host's log, one entry for each completed write.</summary>
internal sealed class ConsoleLog(int level) : TextWriter
{
    /// <summary>Length at which a line without an end is logged.</summary>
    private const int PendingMax = 16 << 10;

    private static readonly ConsoleLog Information = new(2);
    private static readonly ConsoleLog Warning = new(3);

    private readonly StringBuilder _pending = new(256);

    public override Encoding Encoding => Encoding.UTF8;

    public static void Install()
    {
        Console.SetOut(Information);
        Console.SetError(Warning);

        // Trace and Debug would write to a system log, and abort Mono at a failed assertion.
        var provider = Mono.CoreType("System.Diagnostics.DebugProvider");
        provider
            .GetField("s_WriteCore", Mono.Declared)!
            .SetValue(null, new Action<string>(Information.Write));
        provider
            .GetField("s_FailCore", Mono.Declared)!
            .SetValue(
                null,
                new Action<string, string?, string?, string>(
                    (_, message, detail, _) =>
                        FunctionCall.Fail(
                            FailureKind.Exception,
                            $"An assertion has failed. {message} {detail}".Trim()
                        )
                )
            );
    }

    public static void FlushAll()
    {
        Information.Flush();
        Warning.Flush();
    }

    public override void Write(char value) => Write(new ReadOnlySpan<char>(in value));

    public override void Write(string? value) => Write(value.AsSpan());

    public override void Write(char[] buffer, int index, int count) =>
        Write(buffer.AsSpan(index, count));

    public override void Write(ReadOnlySpan<char> buffer)
    {
        _pending.Append(buffer.EndsWith('\n') ? buffer[..^1] : buffer);
        if (buffer.EndsWith('\n') || _pending.Length >= PendingMax)
        {
            Flush();
        }
    }

    public override void Flush()
    {
        if (_pending.Length > 0)
        {
            Host.Log(level, _pending.ToString());
            _pending.Clear();
        }
    }
}
