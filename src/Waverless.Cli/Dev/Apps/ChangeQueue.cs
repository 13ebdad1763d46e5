using System.Threading.Channels;

namespace Waverless.Cli.Dev.Apps;

/// <summary>
/// Collects the apps whose files have changed. Thread-safe. Each app is in the queue at most once.
/// </summary>
internal sealed class ChangeQueue
{
    /// <summary>
    /// Maximum number of times to wait for changes to stop. The limit is needed because some files,
    /// such as logs, change continuously.
    /// </summary>
    private const int PausesMax = 5;

    private readonly Lock _gate = new();
    private readonly Channel<bool> _signal = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );

    private HashSet<AppFolder> _changed = [];

    public void Add(AppFolder app)
    {
        lock (_gate)
        {
            _changed.Add(app);
        }

        _signal.Writer.TryWrite(true);
    }

    /// <summary>
    /// Waits until at least one app has changed and the changes have paused for
    /// <paramref name="quiet"/>. Returns the changed apps.
    /// </summary>
    public async Task<IReadOnlyCollection<AppFolder>> TakeAsync(
        TimeSpan quiet,
        TimeProvider time,
        CancellationToken ct
    )
    {
        await _signal.Reader.ReadAsync(ct);
        var pauses = 0;
        do
        {
            // Editors and compilers write a file in several steps.
            await Task.Delay(quiet, time, ct);
        } while (_signal.Reader.TryRead(out _) && ++pauses < PausesMax);

        lock (_gate)
        {
            var taken = _changed;
            _changed = [];
            return taken;
        }
    }
}
