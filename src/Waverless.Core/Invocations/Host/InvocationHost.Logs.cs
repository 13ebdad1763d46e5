using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Diagnostics;
using Waverless.History;

namespace Waverless.Invocations;

internal sealed partial class InvocationHost
{
    private const int LogMessageCharsMax = 8 * 1024;
    private const int LogCharsMax = 1024 * 1024;

    private int _loggedChars;
    private InvocationSecrets? _secrets;
    private StrongBox<Payload>? _buffered;
    private List<HistoryLine>? _lines;

    /// <summary>Sets the bytes of a streamed payload, so that its sensitive values can be masked.</summary>
    public void SetBuffered(in Payload payload) => (_buffered, _secrets) = (new(payload), null);

    /// <summary>Whether the history has room for another log line of this invocation.</summary>
    public bool HasRoomForLine => (_lines?.Count ?? 0) < HistoryLimits.LinesMax;

    private bool StoresLines =>
        runner.History is not null && Function.Manifest.History == HistoryMode.Full;

    /// <summary>Returns whether to collect the lines that this invocation writes to loggers.</summary>
    public bool ShouldObserveLogs() =>
        StoresLines && Function.Sampler.ShouldObserveLogs(Call.StartTimestamp);

    /// <summary>Collects the lines of loggers in all later invocations of the function.</summary>
    public void ExpectLogs() => _function?.Sampler.ExpectLogs();

    /// <summary>Adds a line of one of the host's loggers to the history.</summary>
    public void AddLoggerLine(string category, LogLevel level, string message)
    {
        ExpectLogs();
        message = WithoutSecrets(message);
        category = category[..Math.Min(category.Length, HistoryLimits.CategoryCharsMax)];
        lock (_blobReaders)
        {
            AddToHistory(level, message, category);
        }
    }

    void IWorkflowHost.MaskLines(Func<InvocationSecrets> secretsOf)
    {
        lock (_blobReaders)
        {
            if (_lines is [_, ..] lines)
            {
                var secrets = secretsOf();
                _lines = lines.ConvertAll(line => line with { Text = secrets.Mask(line.Text) });
            }
        }
    }

    public void Log(LogLevel level, string message)
    {
        ArgumentNullException.ThrowIfNull(message);
        message = WithoutSecrets(message);
        var logger = runner.LoggerOf(Function.Address);
        var text = message.Length <= LogMessageCharsMax ? message : message[..LogMessageCharsMax];

        // A function can log from several threads. Lock on the existing _blobReaders object, to avoid
        // allocating a lock object for each invocation.
        lock (_blobReaders)
        {
            AddToHistory(level, message, null);
            if (!logger.IsEnabled(level) || _loggedChars >= LogCharsMax)
            {
                return;
            }

            _loggedChars += text.Length;
        }

        if (_ambientActivity is null || Activity.Current is not null)
        {
            Write(logger, level, text);
            return;
        }

        // Log lines from a worker process arrive on a thread that has no tracing activity. Set the
        // invocation's activity temporarily, so that the log entry is linked to the trace.
        Activity.Current = _ambientActivity;
        Write(logger, level, text);
        Activity.Current = null;
    }

    /// <summary>
    /// Masks the values of the input's sensitive fields wherever they occur in a string.
    /// </summary>
    private string WithoutSecrets(string text)
    {
        var secrets = _secrets;
        if (secrets is null || secrets.Fields != Function.Sensitive)
        {
            _secrets = secrets = InvocationSecrets.Of(
                Call,
                runner.Commits.Catalog,
                _buffered?.Value
            );
        }

        return secrets?.Mask(text) ?? text;
    }

    /// <summary>Masks the sensitive values in the error of a result, and shortens its stack trace.</summary>
    private InvocationResult WithoutSecrets(InvocationResult result) =>
        result with
        {
            Error = result.Error is { } error ? WithoutSecrets(error) : null,
            StackTrace = result.StackTrace is { } trace
                ? StackTraces.Truncate(WithoutSecrets(trace))
                : null,
            Invalid = result.Invalid is { } invalid
                ? new([
                    .. invalid.Items.Select(item =>
                        KeyValuePair.Create(item.Key, WithoutSecrets(item.Value))
                    ),
                ])
                : null,
        };

    /// <summary>
    /// Adds a log line to the invocation history, regardless of the host's log levels.
    /// </summary>
    private void AddToHistory(LogLevel level, string message, string? category)
    {
        if (!StoresLines || !HasRoomForLine)
        {
            return;
        }

        _lines ??= [];
        _lines.Add(new HistoryLine(MicrosSinceBegin, level, message, category));
    }

    [SuppressMessage("Performance", "CA1873", Justification = "The message is already formatted.")]
    [SuppressMessage("Usage", "CA2254", Justification = "The message is the function's own text.")]
    private void Write(ILogger logger, LogLevel level, string text) =>
        Invocations.Log.Function(logger, level, Call.Id, text);
}
