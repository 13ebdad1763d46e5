namespace Waverless.Invocations;

/// <summary>
/// An HTTP request that the app's own server answers (<c>call: direct</c>). The request and the
/// response are forwarded as streams and are not payloads.
/// </summary>
internal interface IHttpExchange
{
    /// <summary>Forwards the request to the app's server and the response to the caller.</summary>
    /// <param name="server">Server of the app.</param>
    /// <param name="call">
    /// Id of the invocation. The app includes this id when it calls the platform.
    /// </param>
    /// <param name="responding">Called when the headers of the response have arrived.</param>
    /// <param name="ct">Aborts the request and the response.</param>
    /// <returns>
    /// A result with the status <c>Completed</c> if the whole response was forwarded, regardless of
    /// its HTTP status code. Otherwise, a result that describes the failure.
    /// </returns>
    ValueTask<InvocationResult> ForwardAsync(
        AppServer server,
        ulong call,
        Action responding,
        CancellationToken ct
    );
}
