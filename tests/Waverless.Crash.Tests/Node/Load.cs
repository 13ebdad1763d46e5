namespace Waverless.Crash.Node;

/// <summary>
/// Base class for one kind of load: sends numbered calls and checks their effects after a crash.
/// </summary>
internal abstract class Load
{
    private readonly Lock _lock = new();
    private readonly HashSet<int> _acknowledged = [];
    private int _last;

    /// <summary>Numbers of the answered calls.</summary>
    public HashSet<int> Acknowledged
    {
        get
        {
            lock (_lock)
            {
                return [.. _acknowledged];
            }
        }
    }

    /// <summary>Highest number used. Numbers start at 1.</summary>
    protected int Last => Volatile.Read(ref _last);

    /// <summary>Sends calls until the node has ended or the token is canceled.</summary>
    public async Task RunAsync(HttpClient http, CancellationToken enough)
    {
        while (!enough.IsCancellationRequested)
        {
            var id = Interlocked.Increment(ref _last);
            if (!await CallAsync(http, id))
            {
                return;
            }

            Acknowledge(id);
        }
    }

    /// <summary>Checks the data of a restarted node.</summary>
    public abstract Task VerifyAsync(HttpClient http);

    protected abstract Task<bool> CallAsync(HttpClient http, int id);

    protected void Acknowledge(int id)
    {
        lock (_lock)
        {
            _acknowledged.Add(id);
        }
    }

    protected void Forget()
    {
        lock (_lock)
        {
            _acknowledged.Clear();
        }
    }

    /// <summary>Waits until all answered calls have had their effect.</summary>
    protected async Task ExpectAsync(HttpClient http, string path, Func<string, string?> missing)
    {
        await Requests.UntilNothingIsMissingAsync(async () =>
        {
            var what = missing(await http.GetStringAsync(path));
            return what is null ? null : $"{path}: {what}";
        });
    }

    /// <summary>Describes answered calls without an effect. Null if there are none.</summary>
    protected string? Missing(HashSet<int> found, Func<int, bool>? isExpected = null)
    {
        var missing = Acknowledged.Where(id =>
            (isExpected?.Invoke(id) ?? true) && !found.Contains(id)
        );
        var few = missing.Take(5).ToArray();
        return few.Length == 0 ? null : $"without effect: {string.Join(", ", few)}";
    }
}
