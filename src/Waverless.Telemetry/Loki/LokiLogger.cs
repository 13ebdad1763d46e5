using System.Buffers;
using System.Diagnostics;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace Waverless.Telemetry.Loki;

/// <summary>Formats log entries as JSON, with the ids of the current trace.</summary>
internal sealed class LokiLogger(string category, string? function, LokiLoggerProvider provider)
    : ILogger
{
    /// <summary>
    /// Maximum length of messages and exceptions, in characters. Longer text is truncated.
    /// </summary>
    public const int TextCharsMax = 16 << 10;

    // Do not escape non-ASCII characters and quotes, so that searches for "Zürich" or "can't" work.
    private static readonly JsonWriterOptions WriterOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (!IsEnabled(logLevel))
        {
            return;
        }

        var line = new ArrayBufferWriter<byte>(256);
        using (var json = new Utf8JsonWriter(line, WriterOptions))
        {
            json.WriteStartObject();
            var (invocation, own) = function is null ? default : ReadState(state);
            json.WriteString("message", Truncate(own ?? formatter(state, exception)));
            json.WriteString("category", category);
            if (function is not null)
            {
                json.WriteString("function", function);
            }

            if (invocation is { } number)
            {
                json.WriteNumber("invocation", number);
            }

            if (eventId.Name is { } name)
            {
                json.WriteString("event", name);
            }

            if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } activity)
            {
                json.WriteString("trace_id", activity.TraceId.ToHexString());
                json.WriteString("span_id", activity.SpanId.ToHexString());
            }

            if (exception is not null)
            {
                json.WriteString("exception", Truncate(exception.ToString()));
            }

            json.WriteEndObject();
        }

        provider.Add(function, logLevel, line.WrittenSpan.ToArray());
    }

    /// <summary>
    /// Reads the invocation id and the function's own message from a log entry's state.
    /// </summary>
    private static (ulong? Invocation, string? Message) ReadState<TState>(TState state)
    {
        (ulong? Invocation, string? Message) words = default;
        foreach (var (name, value) in state as IReadOnlyList<KeyValuePair<string, object?>> ?? [])
        {
            words.Invocation = name == "Invocation" ? value as ulong? : words.Invocation;
            words.Message = name == "Message" ? value as string : words.Message;
        }

        return words;
    }

    private static ReadOnlySpan<char> Truncate(string text) =>
        text.AsSpan(0, Math.Min(text.Length, TextCharsMax));
}
