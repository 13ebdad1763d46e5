using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Provides a reusable cancellation token for HTTP calls, to avoid an allocation per request.
/// </summary>
/// <remarks>
/// After <see cref="StartMonitoring"/> is called, the token is cancelled when the client disconnects or the
/// host's drain period ends.
/// </remarks>
[SuppressMessage(
    "Design",
    "CA1001:Types that own disposable fields should be disposable",
    Justification = "A CancellationTokenSource without a timer or linked tokens needs no disposal."
)]
internal sealed class CallCancellation : IQuickCaller
{
    [ThreadStatic]
    private static CallCancellation? t_idle;

    private readonly CancellationTokenSource _source = new();
    private HttpContext? _context;
    private CancellationToken _drainOver;
    private CancellationTokenRegistration _aborted;
    private CancellationTokenRegistration _drained;
    private int _isRegistered;

    public CancellationToken Token => _source.Token;

    /// <summary>
    /// Returns a <see cref="CallCancellation"/> for one call. Reuses this thread's idle instance if there is
    /// one.
    /// </summary>
    /// <param name="context">The request.</param>
    /// <param name="drainOver">
    /// Cancelled when a stopping host no longer waits for running calls.
    /// </param>
    public static CallCancellation Rent(HttpContext context, CancellationToken drainOver)
    {
        var caller = t_idle ?? new CallCancellation();
        t_idle = null;
        caller._context = context;
        caller._drainOver = drainOver;
        return caller;
    }

    public void StartMonitoring()
    {
        if (Interlocked.Exchange(ref _isRegistered, 1) == 0)
        {
            _aborted = _context!.RequestAborted.UnsafeRegister(Cancel, _source);
            _drained = _drainOver.UnsafeRegister(Cancel, _source);
        }
    }

    /// <summary>
    /// Makes this instance available to the next call. Call this method after the function has ended.
    /// </summary>
    public void Return()
    {
        // Dispose waits for a running callback to finish. Without this wait, the callback could
        // cancel the next call that uses this instance.
        _aborted.Dispose();
        _drained.Dispose();
        _aborted = default;
        _drained = default;
        _context = null;
        _isRegistered = 0;
        if (_source.TryReset())
        {
            t_idle = this;
        }
    }

    private static void Cancel(object? source) => ((CancellationTokenSource)source!).Cancel();
}
