using System.Security.Cryptography;
using System.Text;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Tenancy;

namespace Waverless.Hosting.Connectors;

/// <summary>Converts the messages of a source, so that a commit accepts each one.</summary>
internal sealed class SourceMessages(Connector source, CommitPipeline commits)
{
    private readonly Dictionary<string, (WorkContext, string? Error)> _contexts = [];

    /// <summary>Returns a bound message. An unreadable one has an error, and becomes a dead letter.</summary>
    public Message Convert(ConnectorMessage received)
    {
        var (catalog, app) = (commits.Catalog, source.Function.App);
        var tenantError = received.Tenant is { } text ? FindTenantError(text) : null;
        var (context, hookError) = ContextOf(tenantError is null ? received.Tenant : null);
        var headerError =
            Baggage.FindError(received.Headers)
            ?? Baggage.FindError(
                default(Baggage).WithHeaders(received.Headers).Over(context.Baggage).Headers
            );
        var options = new MessageOptions
        {
            IdempotencyKey = received.Id is { Length: > 0 } id
                ? HashOf($"{source.Name}\0{id}")
                : null,
            OrderingKey = OrderingKeyOf(received),
            IsJson = received.IsJson,
            NamedPriority = received.Priority == MessagePriority.Normal ? null : received.Priority,
        };
        if (received.Headers.Count > 0)
        {
            options = options with
            {
                Headers = headerError is null
                    ? received.Headers
                    : ValidOf(received.Headers, context.Baggage),
            };
            options = options with
            {
                Baggage = ReceivedHeaders.Mark(options.Baggage, received.TrackedHeaders),
            };
        }

        context = context with { Trace = TraceRef.From(received.Trace) };
        var message = (
            Message.Create(source.Function.ToString(), received.Payload, options) with
            {
                Sender = new(context),
                Expiry = received.ExpiresAt is { } end ? new(end.ToUnixTimeMilliseconds()) : null,
            }
        ).Bind(catalog, app, inherited: null, context);
        message = UnreadableKeys.Mark(catalog, app, message) ?? message;

        // A function that is not deployed is no fault of the message, so that commit is repeated.
        var error =
            received.Error
            ?? tenantError
            ?? hookError
            ?? headerError
            ?? (
                catalog.TryFind(app, source.Function.Function, out _)
                    ? MessageRejection.Of(catalog, app, sender: null, message)?.Reason
                    : null
            );
        if (error is null)
        {
            return message;
        }

        var lacksTenant =
            received.Tenant is null
            && catalog.TryFind(app, source.Function.Function, out var target)
            && target.NeedsTenant();
        var fix =
            (lacksTenant || tenantError is not null) && received.TenantHeader is { } header
                ? $" The sender must name the tenant in the header '{header}'."
                : "";
        return Refuse(
            message,
            $"The message from '{source.Name}' cannot be read. {error}{fix}",
            error
        );
    }

    /// <summary>Returns a message that becomes a dead letter, once for each cause.</summary>
    public static Message Refuse(Message message, string error, string cause) =>
        message with
        {
            Error = error,

            // A corrected message must not count as a duplicate.
            Options = message.Options with
            {
                IdempotencyKey = message.Options.IdempotencyKey is { } once
                    ? HashOf(once + cause)
                    : null,
            },
        };

    private static string HashOf(string text) =>
        System.Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 18);

    /// <summary>Returns the headers that a dead letter can keep for its replay.</summary>
    private static Dictionary<string, string> ValidOf(
        IReadOnlyDictionary<string, string> headers,
        Baggage inherited
    )
    {
        var kept = inherited.CopyHeaders();
        foreach (var header in headers)
        {
            if (Baggage.FindError(kept.Append(header)) is null)
            {
                kept.Add(header.Key, header.Value);
            }
        }

        return kept;
    }

    private static string? OrderingKeyOf(ConnectorMessage message) =>
        message.OrderingKey is not { Length: > 0 } key ? null
        : Encoding.UTF8.GetByteCount(key) > MessageLimits.KeyBytesMax ? HashOf(key)
        : key;

    private string? FindTenantError(string tenant) =>
        TenantIds.FindError(tenant)
        ?? (
            TenantSettings.Parse(tenant, commits.Contexts.Tenants!.IdType).Error is { } error
                ? $"The tenant {error}."
                : null
        );

    /// <summary>Returns what host code of a tenant passes on, including the headers of hooks.</summary>
    private (WorkContext Context, string? Error) ContextOf(string? tenant)
    {
        if (_contexts.TryGetValue(tenant ?? "", out var known))
        {
            return known;
        }

        using var scope = tenant is null ? null : TenantScope.Begin(tenant);
        var (context, error) = (commits.Contexts.TenantContext, default(string));
        try
        {
            context = commits.Contexts.OfHost(null);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // For example, a hook needs the tenant that the message lacks.
            error = $"A hook of UseWorkHeaders has failed: {failure.Message}";
        }

        // As for a request, the payload cannot select a tenant.
        return _contexts[tenant ?? ""] = (context with { Access = TenantAccess.Denied }, error);
    }
}
