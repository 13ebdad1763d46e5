using Waverless.Events;
using Waverless.Jobs;

namespace Waverless.Runtime.Managed;

/// <summary>Reads the HTTP requests that a release before 2.0.0 has stored as jobs.</summary>
/// <remarks>
/// Those releases could acknowledge a request that a minimal API refuses, such as one with a simple value in
/// its body. Such a request is bound like a message.
/// </remarks>
internal static class EarlierRequests
{
    /// <summary>Returns whether the input of an invocation is such a request.</summary>
    public static bool Includes(FunctionContext context) =>
        context.Input.Event is { } record
        && record.Flags.HasFlag(EventFlags.Request)
        && JobTag.Of(record) is not { IsStrictRequest: true };

    /// <summary>Returns whether the body is the value of a parameter that the query string lacks.</summary>
    /// <remarks>Clients also send an object that has no meaning to a function that needs no body.</remarks>
    public static bool HasArgumentInBody(FunctionContext context) =>
        Includes(context)
        && !(
            context.Payload.Bytes.FirstSpan is [(byte)'{', ..]
            && context.Inputs?.Parameters.All(one => one.IsOptional) == true
        );
}
