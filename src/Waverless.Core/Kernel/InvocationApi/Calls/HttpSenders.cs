using System.Collections.Concurrent;
using Waverless.Concurrency;

namespace Waverless.Invocations;

/// <summary>Recognizes the HTTP requests of guests that come back to this node. Thread-safe.</summary>
/// <remarks>
/// The sender holds a slot and a thread while it waits, so its request must not queue for them. Each
/// request has a random token, which is valid once, until the response begins.
/// </remarks>
internal sealed class HttpSenders
{
    public const string Header = "Waverless-Sender";

    private readonly ConcurrentDictionary<string, HttpSender> _waiting = new();

    /// <summary>Whether a guest has ever sent a request.</summary>
    public bool IsUsed { get; private set; }

    public void Add(string token, HttpSender sender) => (IsUsed, _waiting[token]) = (true, sender);

    /// <summary>Invalidates a token, and returns its sender. Null if the token is not valid.</summary>
    public HttpSender? Take(string? token) =>
        token is not null && _waiting.TryRemove(token, out var sender) ? sender : null;
}

/// <summary>An invocation on this node that waits for the response to an HTTP request.</summary>
/// <param name="Call">The invocation.</param>
/// <param name="CommitRight">Its commit right, which blocks other commits. Null if it has none.</param>
internal sealed record HttpSender(Invocation Call, IDisposable? CommitRight)
{
    /// <summary>Number of senders that wait for each other, including this one.</summary>
    public int Depth => 1 + Waiting().Count(static call => call.Request?.Sender is not null);

    /// <summary>Returns whether an invocation that waits for the request has a slot of a gate.</summary>
    public bool Holds(Gate gate) => Waiting().Any(call => call.Gate == gate);

    private IEnumerable<Invocation> Waiting()
    {
        for (var call = Call; call is not null; call = call.Parent ?? call.Request?.Sender?.Call)
        {
            yield return call;
        }
    }
}
