using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;

namespace Waverless.Telemetry.Loki;

/// <summary>
/// Sends log lines to Loki in batches. Retries while Loki is unavailable or overloaded.
/// </summary>
internal sealed class LokiSender : IDisposable
{
    /// <summary>
    /// Maximum number of attempts to send a batch. They take about a minute in total.
    /// </summary>
    public const int AttemptsMax = 8;

    private const int ResponseBytesMax = 64 << 10;
    private const int ReasonCharsMax = 200;

    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan BatchDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(3);

    private readonly LokiQueue _queue;
    private readonly LokiBody _body;
    private readonly LokiMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly LokiTarget _target;
    private readonly ILogger _logger;
    private readonly BackgroundHealth _health;
    private readonly HttpClient _client = new(
        new SocketsHttpHandler { ActivityHeadersPropagator = null, AllowAutoRedirect = false }
    );
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _ending = new();
    private readonly Task _running;
    private int _isDisposed;
    private string _failure = "";
    private bool _isFailing;

    public LokiSender(
        LokiTarget target,
        LokiQueue queue,
        LokiBody body,
        LokiMetrics metrics,
        TimeProvider time,
        ILogger logger,
        BackgroundHealth? health = null
    )
    {
        (_target, _queue, _body, _metrics) = (target, queue, body, metrics);
        (_time, _logger) = (time, logger);
        _health = health ?? new();
        _client.Timeout = TimeSpan.FromSeconds(10);
        _client.MaxResponseContentBufferSize = ResponseBytesMax;
        using (ExecutionContext.SuppressFlow())
        {
            _running = Task.Run(RunAsync);
            _running.LogFailure(_logger, "Loki");
        }
    }

    /// <summary>Sends the remaining lines, with a time limit of a few seconds.</summary>
    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "Loggers are disposed synchronously, and must still send their last lines."
    )]
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
        {
            return;
        }

        _queue.Close();
        _closing.Cancel();
        _running.Wait(ShutdownTimeout);

        // Cancel the current request and skip the remaining lines.
        _ending.Cancel();
        _client.Dispose();
        if (_running.Wait(ShutdownTimeout))
        {
            _closing.Dispose();
            _ending.Dispose();
        }
    }

    private async Task RunAsync()
    {
        while (await _queue.WaitAsync())
        {
            // Wait briefly, so that one request contains many lines.
            await DelayAsync(BatchDelay, _closing.Token);
            var batch = _queue.Take();
            var isSent = await SendAsync(_body.Write(batch));
            _health.Clear(TelemetryWork.Delayed, _target.Address);
            _health.Report(TelemetryWork.Lost, _target.Address, isSent ? null : _failure);
            if (isSent)
            {
                _metrics.Sent(batch.Count);
                _isFailing = false;
            }
            else
            {
                _metrics.Failed(batch.Count);
                LogFailureOnce();
            }
        }
    }

    /// <summary>
    /// Reports a failed Loki request through the other logging providers, unless a failure was
    /// already reported since the last successful request.
    /// </summary>
    private void LogFailureOnce()
    {
        if (!_isFailing && !_closing.IsCancellationRequested)
        {
            _isFailing = true;
            Log.LokiRefused(_logger, _target.Address, _failure);
        }
    }

    private async Task<bool> SendAsync(ReadOnlyMemory<byte> body)
    {
        var delays = Backoff.From(InitialRetryDelay);
        for (var attempt = 1; !_ending.IsCancellationRequested; attempt++)
        {
            if (await TrySendAsync(body) is { } isTaken)
            {
                return isTaken;
            }

            if (attempt == AttemptsMax || _closing.IsCancellationRequested)
            {
                break;
            }

            if (!_isFailing)
            {
                _health.Fail(TelemetryWork.Delayed, _target.Address, _failure);
            }

            await DelayAsync(delays.After(attempt), _closing.Token);
        }

        return false;
    }

    /// <summary>
    /// Sends a request. Returns whether Loki accepted it, or null if a retry may succeed.
    /// </summary>
    private async Task<bool?> TrySendAsync(ReadOnlyMemory<byte> body)
    {
        using var request = _target.CreateRequest(body);
        try
        {
            using var response = await _client.SendAsync(request, _ending.Token);
            if (response.IsSuccessStatusCode)
            {
                return true;
            }

            var said = (await response.Content.ReadAsStringAsync(_ending.Token)).Trim();
            said = said.Length > ReasonCharsMax ? said[..ReasonCharsMax] : said;
            _failure = $"{(int)response.StatusCode}: {said}";
            return
                response.StatusCode
                    is HttpStatusCode.TooManyRequests
                        or >= HttpStatusCode.InternalServerError
                ? null
                : false;
        }
        catch (Exception away) when (away is HttpRequestException or OperationCanceledException)
        {
            _failure = away.Message;
            return null;
        }
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException)
        {
            // For example, a response has an unknown character set. Later batches must still be sent.
            _failure = e.Message;
            return false;
        }
    }

    private async Task DelayAsync(TimeSpan pause, CancellationToken ct)
    {
        try
        {
            await Task.Delay(pause, _time, ct);
        }
        catch (OperationCanceledException)
        {
            // The host is stopping, so the remaining lines are sent immediately.
        }
    }
}
