using Waverless.Binary;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

public sealed partial class FunctionContext
{
    /// <summary>Whether this is an HTTP request whose parameters are bound as in a minimal API.</summary>
    internal bool IsStrict => _environment.Json.IsStrict && WebPayload.IsRequest(this);

    /// <summary>Default media type of a JSON response.</summary>
    internal string JsonMediaType =>
        IsStrict ? WebJson.MediaType + "; charset=utf-8" : WebJson.MediaType;

    /// <summary>The form in the payload.</summary>
    /// <exception cref="InvocationRefusedException">The payload is not a form.</exception>
    internal FormPayload Form => field ??= FormPayload.Read(Address, Payload.Bytes);

    /// <summary>
    /// Runs an operation on the caller's connection. The invocation does not end before the operation,
    /// because the web server then reuses the connection. The operation must observe the token.
    /// </summary>
    internal async ValueTask<T> UseConnectionAsync<T>(
        Func<CancellationToken, ValueTask<T>> operation
    )
    {
        // The caller sends its body once, and cannot take back a response.
        _call.CanRunAgain = false;
        _gate.Begin(Address);
        try
        {
            return await operation(CancellationToken);
        }
        finally
        {
            _gate.End();
        }
    }
}
