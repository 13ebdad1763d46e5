using Waverless.Apps;

namespace Waverless.Kv.Messages;

/// <summary>Checks work of a function whose payload can select another partition key.</summary>
internal interface IPayloadKeyCheck : IPlugin
{
    /// <summary>Returns why a sender with a partition key must not start the work, or null.</summary>
    string? FindError(
        DeployedFunction sender,
        string key,
        DeployedFunction target,
        ReadOnlySpan<byte> payload
    );
}

/// <summary>Refuses a payload in which the sender has not set the partition key.</summary>
internal sealed class UnsetKeyCheck : IPayloadKeyCheck
{
    public string? FindError(
        DeployedFunction sender,
        string key,
        DeployedFunction target,
        ReadOnlySpan<byte> payload
    ) => WorkKeys.FindUnset(sender, key, target, WorkKeys.Of(target, payload, key));
}
