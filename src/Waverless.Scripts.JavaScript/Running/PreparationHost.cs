using System.Buffers.Text;
using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Scripts.Languages;

namespace Waverless.Scripts.JavaScript.Running;

/// <summary>
/// The host of top-level code outside a call. Timers fire without delay, and other operations never end.
/// </summary>
internal sealed class PreparationHost(Action<LogLevel, string>? log) : IScriptHost
{
    /// <summary>Maximum number of timers that fire. Code after further timers is not checked.</summary>
    public const int TimersMax = 100;

    private readonly PriorityQueue<int, (long Due, int Id)> _timers = new();
    private long _now;
    private int _count;
    private bool _isBlocked;

    /// <summary>Whether the script has used an operation.</summary>
    public bool IsUsed { get; private set; }

    public void Begin(
        int id,
        ReadOnlySpan<byte> operation,
        ReadOnlySpan<byte> json,
        ReadOnlySpan<byte> body
    )
    {
        IsUsed = true;
        if (
            _count < TimersMax
            && operation.SequenceEqual("sleep"u8)
            && json.StartsWith("{\"ms\":"u8)
            && Utf8Parser.TryParse(json["{\"ms\":".Length..], out int delay, out _)
        )
        {
            _count++;
            _timers.Enqueue(id, (_now + delay, id));
        }
        else
        {
            _isBlocked = true;
        }
    }

    /// <summary>Top-level code has no context, so it can only cancel operations.</summary>
    public ScriptReply Ask(
        ReadOnlySpan<byte> operation,
        ReadOnlySpan<byte> json,
        ReadOnlySpan<byte> body
    )
    {
        IsUsed = true;
        return default;
    }

    public void Log(LogLevel level, ReadOnlySpan<byte> text) =>
        log?.Invoke(
            level,
            Encoding.UTF8.GetString(text[..Math.Min(text.Length, PreludeCall.ErrorBytesMax)])
        );

    /// <summary>Returns the next timer, unless it could be the timeout of another operation.</summary>
    public int? TakeTimer()
    {
        if (_isBlocked || !_timers.TryDequeue(out var id, out var order))
        {
            return null;
        }

        _now = order.Due;
        return id;
    }
}
