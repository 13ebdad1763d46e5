using Waverless.Concurrency;

namespace Waverless.Hosting.Connectors;

/// <summary>Decides when the failure of a source has ended. Thread-safe.</summary>
/// <remarks>
/// A message that closes the connection lets each run connect before it fails. After such a run, only a
/// run that lasts ends the failure.
/// </remarks>
internal sealed class SourceHealth(BackgroundHealth health, object source, TimeProvider time)
{
    public static readonly TimeSpan LastingRun = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private long? _workingSince;
    private bool _wasShortLived;

    private bool HasLasted =>
        _workingSince is { } since && time.GetElapsedTime(since) >= LastingRun;

    /// <summary>Reports that the run has connected, or has stored messages.</summary>
    public void Succeed()
    {
        lock (_gate)
        {
            _workingSince ??= time.GetTimestamp();
            if (!_wasShortLived)
            {
                health.Clear(ConnectorWork.Source, source);
            }
        }
    }

    /// <summary>Reports that the run has not ended.</summary>
    public void Continue()
    {
        lock (_gate)
        {
            if (_wasShortLived && HasLasted)
            {
                _wasShortLived = false;
                health.Clear(ConnectorWork.Source, source);
            }
        }
    }

    /// <summary>Reports that the run has ended by itself, or cannot begin.</summary>
    public void Fail(string reason)
    {
        lock (_gate)
        {
            (_wasShortLived, _workingSince) = (_workingSince is not null && !HasLasted, null);
            health.Fail(ConnectorWork.Source, source, reason);
        }
    }

    /// <summary>Reports that the source is not meant to run.</summary>
    public void Hold()
    {
        lock (_gate)
        {
            (_wasShortLived, _workingSince) = (false, null);
            health.Clear(ConnectorWork.Source, source);
        }
    }
}
