using Waverless.Invocations;

namespace Waverless.Outputs;

/// <summary>Masks and stores the items of one attempt.</summary>
internal interface IOutputTarget
{
    /// <summary>App that stores the output.</summary>
    string App { get; }

    /// <summary>Returns an item in the form in which it waits for the store.</summary>
    OutputText Prepare(OutputText item);

    /// <summary>Returns whether a failure drops the remaining items, and lets the attempt succeed.</summary>
    bool Drops(InvocationStatus failure);

    /// <summary>Stores prepared items. An empty list resets the items of this attempt.</summary>
    Task AppendAsync(List<OutputText> items, int bytes);
}

/// <summary>The output of the job or step that appends the items.</summary>
internal sealed class OwnOutput(
    InvocationRun run,
    OutputCommits commits,
    Func<string, string> withoutSecrets
) : IOutputTarget
{
    public string App => run.Call.Address.App;

    public OutputText Prepare(OutputText item) =>
        new(item.Mask(run.Function.Sensitive, withoutSecrets), []);

    // Any step can be part of a refund, which its workflow cannot tell if it is a child.
    public bool Drops(InvocationStatus failure) =>
        failure == InvocationStatus.QuotaExceeded && run.Call.Function.IsWorkflow;

    public Task AppendAsync(List<OutputText> items, int bytes) =>
        commits.AppendAsync(items.ConvertAll(item => item.Text), bytes);
}
