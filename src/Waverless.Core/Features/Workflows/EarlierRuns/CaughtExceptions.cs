using System.Collections.Immutable;

namespace Waverless.Workflows;

/// <summary>Shows in a trial which steps lie between an exception and its rethrow.</summary>
internal sealed class CaughtExceptions(bool capturesFrames)
{
    /// <summary>Number of exceptions that are kept for a method and its callers.</summary>
    private const int KeptMax = 8;

    private readonly AsyncLocal<ImmutableList<Entry>> _current = new();
    private Entry? _last;

    /// <summary>The exceptions that the calling method and its callers have received.</summary>
    public ImmutableList<Entry> Current => _current.Value ?? [];

    /// <summary>Number of exceptions in all methods, without rethrows.</summary>
    public int Count { get; private set; }

    public void OnThrown(Exception thrown)
    {
        // An AggregateException reports the errors of a loop that has continued.
        var inner = thrown is AggregateException ? null : thrown.InnerException;
        var earlier = Current.Find(one => one.Exception == thrown || one.Exception == inner);

        // A finally block without await passes the exception to the caller.
        earlier ??= _last?.Exception == thrown ? _last : null;
        earlier?.IsRethrown = true;
        _current.Value =
        [
            _last = new(thrown) { Frame = capturesFrames ? CodeFrame.CaptureFirst() : null },
            .. Current.Where(one => one != earlier).Take(KeptMax - 1),
        ];
        Count += earlier is null ? 1 : 0;
    }

    public sealed class Entry(Exception exception)
    {
        public Exception Exception => exception;

        /// <summary>The position that threw. Null if it was not captured.</summary>
        public CodeFrame? Frame { get; init; }

        public bool IsRethrown { get; set; }
    }
}
