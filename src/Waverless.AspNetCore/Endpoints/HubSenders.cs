using System.Runtime.CompilerServices;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Keeps the context of a request until the SignalR connection that it has opened ends.</summary>
/// <remarks>
/// All code of a connection inherits the execution context of its first request. With long polling and
/// stateful reconnects, that request ends first. A filter around hub methods would miss the constructors of
/// hubs, and their streams.
/// </remarks>
internal sealed class HubSenders : IHubFilter
{
    /// <summary>The contexts of which either the request or the connection has ended.</summary>
    private static readonly ConditionalWeakTable<AmbientContext, object?> HalfEnded = [];

    /// <summary>Adds the outermost filter, so that the host's filters still have the context.</summary>
    public static void Register(IServiceCollection services) =>
        services.Insert(
            0,
            ServiceDescriptor.Singleton<IConfigureOptions<HubOptions>>(
                _ => new ConfigureOptions<HubOptions>(options =>
                    options.AddFilter(new HubSenders())
                )
            )
        );

    /// <summary>Replaces an ending request with a copy of its values, if a hub can need them.</summary>
    public static bool TryKeep(HttpContext http, AmbientSender sender)
    {
        if (
            http.GetEndpoint()?.Metadata.GetMetadata<HubMetadata>() is null
            || !(
                HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsConnect(http.Request.Method)
            )
            || http.Response.StatusCode >= StatusCodes.Status300MultipleChoices
        )
        {
            return false;
        }

        try
        {
            var rule = http.RequestServices.GetRequiredService<ContextRule>();
            var carried = rule.Read(default, http.RequestServices, runsHooks: false);
            AmbientContext.Replace(new WorkContext { Baggage = carried }, Copy(sender));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // A callback of the host has failed. As with WebSockets, only the hub's sends must fail.
            AmbientContext.Replace(default, Failing(sender, failure));
        }

        EndHalf();
        return true;
    }

    public async Task OnDisconnectedAsync(
        HubLifetimeContext context,
        Exception? exception,
        Func<HubLifetimeContext, Exception?, Task> next
    )
    {
        try
        {
            await next(context, exception);
        }
        finally
        {
            EndHalf();
        }
    }

    private static AmbientSender Copy(AmbientSender sender)
    {
        // The server disposes a Windows identity with its request.
        var user = sender.User?.Invoke() is { } own
            ? new ClaimsPrincipal(
                own.Identities.Select(one => new ClaimsIdentity(
                    one.Claims,
                    one.AuthenticationType,
                    one.NameClaimType,
                    one.RoleClaimType
                ))
            )
            : null;
        var (owner, tenant) = (sender.Owner?.Invoke(), sender.Tenant?.Invoke());
        return new(() => null, () => user, sender.Isolation)
        {
            Owner = () => owner,
            Tenant = sender.Tenant is null ? null : () => tenant,
        };
    }

    private static AmbientSender Failing(AmbientSender sender, Exception failure)
    {
        return new(Throw<IServiceProvider>, Throw<ClaimsPrincipal>, sender.Isolation)
        {
            Tenant = sender.Tenant is null ? null : Throw<string>,
        };

        T Throw<T>() =>
            throw new InvalidOperationException(
                $"The context of the hub's connection could not be read: {failure.Message}",
                failure
            );
    }

    private static void EndHalf()
    {
        if (AmbientContext.Current?.Root is { } root && !HalfEnded.TryAdd(root, null))
        {
            AmbientContext.End();
        }
    }
}
