using System.Buffers;
using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Contracts.Runtime;

/// <summary>An invocation host that stores data in a dictionary and records all requests.</summary>
public sealed class TestHost : IInvocationHost
{
    private readonly Dictionary<string, byte[]> _values = new(StringComparer.Ordinal);
    private int _locks;

    /// <summary>The commits, each as a list of <c>set k=v</c> and <c>delete k</c>.</summary>
    public List<List<string>> Commits { get; } = [];

    /// <summary>Locks, unlocks and commits in the order of the requests.</summary>
    public List<string> Order { get; } = [];

    public List<(LogLevel Level, string Message)> Logged { get; } = [];

    /// <summary>The progress that the function has reported.</summary>
    public List<(double Value, string? Text)> Progress { get; } = [];

    public HashSet<int> Held { get; } = [];

    /// <summary>Called when the function starts.</summary>
    public Action? Begun { get; init; }

    /// <summary>
    /// Called before each request. An exception becomes the result of the request.
    /// </summary>
    public Action<string>? Before { get; init; }

    /// <summary>Returns the result of each commit instead of the default.</summary>
    public Func<ValueTask<CommitResult>>? OnCommit { get; init; }

    /// <summary>Returns the result of each lock request instead of the default.</summary>
    public Func<CancellationToken, ValueTask<LockGrant>>? OnLock { get; init; }

    /// <summary>Returns a task for which a read of the given key waits.</summary>
    public Func<string, Task>? OnGet { get; init; }

    /// <summary>Called before the function blocks its thread.</summary>
    public Action? Waiting { get; init; }

    public string? this[string key]
    {
        get => _values.TryGetValue(key, out var value) ? Encoding.UTF8.GetString(value) : null;
        set => _values[key] = Encoding.UTF8.GetBytes(value!);
    }

    public void InstanceReady() => Begun?.Invoke();

    public async ValueTask<KvRead> GetAsync(
        KvKey key,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        Before?.Invoke("get");
        await (OnGet?.Invoke(key.ToString()) ?? Task.CompletedTask);
        if (!_values.TryGetValue(key.ToString(), out var value))
        {
            return KvRead.Absent;
        }

        into.Write(value);
        return new KvRead(true, 1, value.Length);
    }

    public ValueTask<KvPage> ScanAsync(KvRange range, CancellationToken ct) =>
        new(new KvPage([], null));

    public ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct)
    {
        Before?.Invoke("commit");
        if (OnCommit is not null)
        {
            return OnCommit();
        }

        var commit = new List<string>();
        var reader = batch.Commit.Read();
        while (reader.TryRead(out var operation))
        {
            var key = Encoding.UTF8.GetString(operation.Key);
            if (operation.Tag == CommitTag.Put)
            {
                _values[key] = operation.Value.ToArray();
                commit.Add($"set {key}={this[key]}");
            }
            else
            {
                _values.Remove(key);
                commit.Add($"delete {key}");
            }
        }

        Commits.Add(commit);
        Order.Add("commit " + string.Join(",", commit));
        return new(CommitResult.Committed(default));
    }

    public ValueTask<LockGrant> LockAsync(KvKey key, LockMode mode, CancellationToken ct)
    {
        Before?.Invoke("lock");
        if (OnLock is not null)
        {
            return OnLock(ct);
        }

        Order.Add($"lock {key}");
        Held.Add(++_locks);
        return new(new LockGrant(_locks, default));
    }

    public bool Unlock(int lockId)
    {
        Order.Add($"unlock {lockId}");
        return Held.Remove(lockId);
    }

    public ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        CancellationToken ct
    ) => new(InvocationResult.Completed());

    public void Log(LogLevel level, string message) => Logged.Add((level, message));

    public void ReportProgress(double value, string? text) => Progress.Add((value, text));

    public T Wait<T>(ValueTask<T> call)
    {
        Waiting?.Invoke();
        return call.AsTask().GetAwaiter().GetResult();
    }
}
