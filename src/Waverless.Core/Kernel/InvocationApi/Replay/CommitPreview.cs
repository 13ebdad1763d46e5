using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Runtime;

namespace Waverless.Invocations;

/// <summary>
/// Collects the changes of a dry run. The function reads real data, but its final commit is recorded
/// here and not applied. Platform operations that would take effect before that commit throw an
/// exception.
/// </summary>
/// <param name="app">Name of the function's app.</param>
internal sealed class CommitPreview(string app)
{
    public string App => app;

    /// <summary>
    /// Keys that the function would write, in order. A null value means deletion.
    /// </summary>
    public List<(KvKey Key, byte[]? Value)> Writes { get; } = [];

    /// <summary>Messages that the function would send.</summary>
    public List<Message> Messages { get; } = [];

    /// <summary>
    /// Returns an error if the function does not support dry runs, otherwise null.
    /// </summary>
    public static InvocationResult? Validate(DeployedFunction function)
    {
        var reason =
            function.App.Traits.Kind == InstanceKind.Shared
                ? "runs in a process, whose effects on memory, files and connections cannot be undone"
            : function.Commit == CommitMode.Immediate
                ? "has 'commit: immediate' and commits while it runs"
            : null;
        return reason is null
            ? null
            : InvocationResult.Fail(
                InvocationStatus.NotCallable,
                $"'{function.Address}' {reason}, so it cannot be run without side effects; expected a "
                    + "WebAssembly or .NET function with 'commit: atomic'."
            );
    }

    /// <summary>
    /// Creates the exception for an operation that a function must not perform in a dry run.
    /// </summary>
    public static InvocationRefusedException Forbidden(FunctionAddress function, string what) =>
        new(
            InvocationStatus.NotCallable,
            $"'{function}' {what}, which a dry run does not allow because it has side effects."
        );

    public void Record(Commit commit, IReadOnlyList<Message> messages)
    {
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.ChangesData)
            {
                var value = operation.Tag.IsPut() ? operation.Value.ToArray() : null;
                Writes.Add((new KvKey(operation.Key.ToArray()), value));
            }
        }

        Messages.AddRange(messages);
    }
}
