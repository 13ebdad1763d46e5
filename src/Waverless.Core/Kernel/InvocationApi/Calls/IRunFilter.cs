namespace Waverless.Invocations;

/// <summary>The endpoint filters of a .NET function, which run after the last middleware.</summary>
internal interface IRunFilter
{
    /// <summary>Whether the filters of a request have accepted it. Its dry run skips the function.</summary>
    bool HasAccepted { get; }

    ValueTask<InvocationResult> RunAsync(IInvocationHost host);
}
