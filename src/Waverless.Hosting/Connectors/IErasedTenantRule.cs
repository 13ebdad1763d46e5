using Waverless.Kv.Messages;

namespace Waverless.Hosting.Connectors;

/// <summary>Decides what happens to a source's messages for an erased tenant.</summary>
internal interface IErasedTenantRule
{
    /// <summary>Completes a sentence that begins with "its messages".</summary>
    string Consequence { get; }

    /// <summary>Returns the messages to store instead. Null if the tenant is in use again.</summary>
    List<Message>? Refuse(List<Message> messages);
}

/// <summary>The messages become dead letters.</summary>
internal sealed class RefusedTenants : IErasedTenantRule
{
    private const string Refusal =
        "The message's tenant was erased. To remove this message, erase the tenant again. To accept its "
        + "messages, import the tenant or write a key for it.";

    public string Consequence => "become dead letters";

    public List<Message>? Refuse(List<Message> messages) =>
        messages.ConvertAll(one => SourceMessages.Refuse(one, Refusal, Refusal));
}
