using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Kv.Messages;

/// <summary>Assigns the partition keys of a function's work. A key in the input only has to agree.</summary>
/// <remarks>All work needs a key, unless <see cref="DeployedFunction.NeedsFirstPartition"/> is set.</remarks>
internal interface IKeyAuthority : IPlugin
{
    /// <summary>Returns the key of new work, or why its sender must not start the work.</summary>
    /// <param name="function">Function that does the work.</param>
    /// <param name="sender">Context of the sender, with the fairness key that the sender names.</param>
    /// <param name="given">Explicit partition key, not encoded. Null if there is none.</param>
    /// <param name="inherited">Key of the data or invocation that starts the work, or null.</param>
    FoundKey Assign(
        DeployedFunction function,
        in WorkContext sender,
        string? given,
        string? inherited
    );

    /// <summary>Returns a message with its key or its error. Also called for a bound message.</summary>
    Message Bind(
        Message message,
        CatalogSnapshot catalog,
        DeployedFunction function,
        string? inherited,
        WorkContext sender
    );

    /// <summary>Finds the key of a stored event. Returns false if the usual rules apply.</summary>
    bool TryFind(DeployedFunction function, EventRecord record, out string? key);

    /// <summary>Returns the sentence for a <see cref="FoundKey.Error"/>. Null means a missing key.</summary>
    string Describe(DeployedFunction function, string? error);
}
