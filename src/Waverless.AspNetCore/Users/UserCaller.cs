using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Users;

/// <summary>The user for whom host code acts.</summary>
/// <param name="User">The user.</param>
/// <param name="Request">The request that the user has sent to the host. Null if there is none.</param>
internal sealed record UserCaller(ClaimsPrincipal User, HttpContext? Request)
{
    /// <summary>The service scope of the host code. Null if it has none.</summary>
    public IServiceProvider? Scope { get; init; }

    /// <summary>Returns the identities that belong to the schemes of a policy.</summary>
    public async ValueTask<ClaimsPrincipal> AuthenticateAsync(
        AuthorizationPolicy policy,
        IPolicyEvaluator evaluator
    )
    {
        if (Request is null)
        {
            var schemes = policy.AuthenticationSchemes;
            return schemes.Count == 0
                ? User
                : new(
                    User.Identities.Where(one => schemes.Contains(one.AuthenticationType))
                        .DefaultIfEmpty(new())
                );
        }

        var before = Request.User;
        try
        {
            await evaluator.AuthenticateAsync(policy, Request);
            return Request.User;
        }
        finally
        {
            SetUser(Request, before);
        }
    }

    /// <summary>Provides the context from which the host's callbacks read tenant and fairness key.</summary>
    public T Identify<T>(Func<HttpContext, T> read)
    {
        var context = Request ?? new UserOnlyContext { User = User };
        var before = context.User;
        try
        {
            SetUser(context, User);
            return read(context);
        }
        finally
        {
            SetUser(context, before);
        }
    }

    /// <summary>Creates the request that the user would send to a function, without arguments.</summary>
    /// <remarks>Policies and filters must see the call's values, not the query of another request.</remarks>
    public HttpContext CreateContext(
        FunctionTarget? target,
        IServiceProvider scope,
        CancellationToken ct
    )
    {
        var http = new DefaultHttpContext
        {
            User = User,
            RequestServices = Request?.RequestServices ?? Scope ?? scope,
            RequestAborted = ct,
        };
        var own = http.Request;
        if (Request is { Request: var sent })
        {
            http.Items = Request.Items;
            http.Features.Set(Request.Features.Get<IHttpConnectionFeature>());
            http.Features.Set(Request.Features.Get<ITlsConnectionFeature>());
            (own.Scheme, own.PathBase) = (sent.Scheme, sent.PathBase);
            own.RouteValues = new(sent.RouteValues);
            foreach (var header in sent.Headers)
            {
                if (!header.Key.StartsWith("Content-", StringComparison.OrdinalIgnoreCase))
                {
                    own.Headers[header.Key] = header.Value;
                }
            }
        }

        if (target is { Function.Address: var address })
        {
            http.SetEndpoint(target.Endpoint);
            (own.Method, own.Path) = (target.Trigger.Method, $"/{address}");
            if (target.Trigger.Route is null)
            {
                own.RouteValues[FunctionRoutes.App] = address.App;
                own.RouteValues[FunctionRoutes.Function] = address.Function;
                own.RouteValues.Remove(FunctionRoutes.Rest);
            }
        }

        return http;
    }

    // Setting the user discards the request's authentication result.
    private static void SetUser(HttpContext context, ClaimsPrincipal user)
    {
        if (context.User != user)
        {
            context.User = user;
        }
    }

    /// <summary>Fails a callback that needs a request. An empty request would name another tenant.</summary>
    private sealed class UserOnlyContext : HttpContext
    {
        public override required ClaimsPrincipal User { get; set; }
        public override IFeatureCollection Features => throw Missing();
        public override HttpRequest Request => throw Missing();
        public override HttpResponse Response => throw Missing();
        public override ConnectionInfo Connection => throw Missing();
        public override WebSocketManager WebSockets => throw Missing();
        public override IDictionary<object, object?> Items
        {
            get => throw Missing();
            set => throw Missing();
        }
        public override IServiceProvider RequestServices
        {
            get => throw Missing();
            set => throw Missing();
        }
        public override CancellationToken RequestAborted
        {
            get => throw Missing();
            set => throw Missing();
        }
        public override string TraceIdentifier
        {
            get => throw Missing();
            set => throw Missing();
        }
        public override ISession Session
        {
            get => throw Missing();
            set => throw Missing();
        }

        public override void Abort() => throw Missing();

        private static InvalidOperationException Missing() =>
            new(
                "The callback of SeparateTenants() or UseFairnessKey() reads more than the user. Pass the "
                    + "HttpContext to FunctionCatalog.For()."
            );
    }
}

/// <summary>A feature of the request that receives its rejection in place of the response.</summary>
internal sealed class CallRefusal
{
    public InvocationRefusedException? Reason { get; private set; }

    public Task SetAsync(ProblemKind kind, string? detail)
    {
        Reason = new(
            kind.Status is 401 or 403
                ? InvocationStatus.PermissionDenied
                : InvocationStatus.BadPayload,
            detail ?? kind.Title
        );
        return Task.CompletedTask;
    }
}
