using Waverless.Hosting.Connectors;
using Waverless.Kv.Messages;

namespace Waverless.Hosting;

/// <summary>Before 1.3, the messages of an erased tenant are accepted.</summary>
internal sealed class RevivedTenants : IErasedTenantRule
{
    public string Consequence => "create new data";

    public List<Message>? Refuse(List<Message> messages) => null;
}
