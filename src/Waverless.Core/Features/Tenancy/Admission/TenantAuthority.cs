using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Tenancy;

/// <summary>Makes the tenant the partition key of all work in an app with tenants.</summary>
internal sealed class TenantAuthority : IKeyAuthority
{
    public bool AppliesTo(DeployedFunction function) => function.App.Manifest.HasTenants;

    public FoundKey Assign(
        DeployedFunction function,
        in WorkContext sender,
        string? given,
        string? inherited
    ) => TenantRule.Select(function, sender, given, inherited);

    // The commit checks a bound message again, because another scope can have created the message.
    public Message Bind(
        Message message,
        CatalogSnapshot catalog,
        DeployedFunction function,
        string? inherited,
        WorkContext sender
    )
    {
        sender = (
            message.HasFinalKey
                ? sender with
                {
                    FairnessKey = null,
                }
                : sender.Named(message.Options.FairnessKey)
        ) with
        {
            Baggage = message.SenderBaggage ?? sender.Baggage,
        };
        var found = message.PartitionKey is { } bound
            ? TenantRule.Select(function, sender, PartitionKeyText.Display(bound))
            : WorkKeys.Find(
                function,
                message.Options.PartitionKey,
                message.Payload.Span,
                inherited,
                sender
            );
        var lacksTenant =
            (found.Key ?? sender.Baggage.Tenant) is null
            && message.Tag?.Followers.Any(NeedsTenant) == true;
        var error =
            message.KeyError
            ?? found.Error
            ?? (
                lacksTenant
                    ? "is missing, but Then or OnFailure needs one. Use TenantScope.Begin"
                    : null
            );
        return message.IsBound && (message.PartitionKey, message.KeyError) == (found.Key, error)
            ? message
            : message with
            {
                PartitionKey = found.Key,
                KeyError = error,
                IsBound = true,
            };

        bool NeedsTenant(FunctionAddress follower) =>
            catalog.TryFind(follower.App, follower.Function, out var one) && one.NeedsTenant();
    }

    public bool TryFind(DeployedFunction function, EventRecord record, out string? key)
    {
        var app = function.App;
        key = null;
        if (!function.NeedsTenant())
        {
            return true;
        }

        if (record.Kind.IsKeyChange())
        {
            key =
                WorkKeys.InDataKey(app.Declared, record.Key.Span)
                ?? record.Context.Baggage.Tenant
                ?? record.PartitionKey;
            return true;
        }

        if (
            record.PartitionKey is not null
            || EventHeaders.Has(record.Key.Span, EventTraits.Continues)
        )
        {
            return false;
        }

        // Work from before UseTenants can have the tenant of CarryScoped, or a key in its input.
        key = TenantRule.OfEarlierWork(app.Manifest, record.Context.Baggage);
        return key is not null || !WorkKeys.PredatesKeys(app.Partitions, record.CreatedMs);
    }

    public string Describe(DeployedFunction function, string? error) =>
        TenantRule.Describe(function, error ?? TenantRule.Missing);
}
