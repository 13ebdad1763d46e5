using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps;
using Waverless.AspNetCore.Problems;
using Waverless.AspNetCore.Tenancy;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Tenancy;

namespace Waverless.AspNetCore.Functions;

/// <summary>Reads the value that determines the partition of an invocation.</summary>
internal static class PartitionValue
{
    /// <summary>
    /// Reads the value that selects the partition. Returns false if the request does not contain the value.
    /// </summary>
    public static bool TryRead(
        PartitionHome home,
        HttpRequest request,
        [NotNullWhen(true)] out string? value
    )
    {
        value = home.Header is { } header
            ? request.Headers[header].ToString()
            : Segment(request.RouteValues, home.RouteSegment.GetValueOrDefault());
        return !string.IsNullOrEmpty(value);
    }

    /// <summary>
    /// Rejects a request that lacks the value from which the function's partition is determined.
    /// Returns null if the request contains the value or the function needs none.
    /// </summary>
    public static Task? RejectMissing(
        HttpContext context,
        DeployedFunction function,
        out string? value
    )
    {
        value = null;
        if (function.NeedsTenant())
        {
            value =
                function.Manifest.Home is { } named && TryRead(named, context.Request, out var copy)
                    ? copy
                    : null;
            return RequestTenants.RejectMissing(context);
        }

        if (function.Manifest.PartitionBy is { Places: [{ Part: KeyInputPart.Claim } claim, ..] })
        {
            return RejectUser(context, function, claim);
        }

        return function.Manifest.Home is not { } home || TryRead(home, context.Request, out value)
            ? null
            : FunctionResponder.RejectAsync(
                context,
                StatusTable.BadRequest,
                $"'{function.Address}' requires {Describe(home)}."
            );
    }

    /// <summary>Rejects a form that names another partition key. Returns null for other forms.</summary>
    public static Task? RejectForm(
        HttpContext context,
        DeployedFunction function,
        EndpointDeclaration declared,
        Func<RequestValues?> readValues,
        IFormCollection form
    )
    {
        if (
            function.Manifest.PartitionBy is not { HasCopies: true, Places: [var place, ..] } source
        )
        {
            return null;
        }

        var name =
            declared
                .Parameters.FirstOrDefault(one =>
                    one is { IsKeyCopy: true, Part: RequestPart.Form }
                )
                ?.Name
            ?? source.Name;
        var query = context.Request.QueryString.Value?.TrimStart('?');
        if (
            (
                source.IsAssigned
                    ? AmbientTenant.As(source.AppKeyType).Key
                    : place.Read(new(readValues(), query, true), default).Key
            )
                is not { } key
            || !place.ParseOnly([.. form[name].OfType<string>()]).Contradicts(key)
        )
        {
            return null;
        }

        var mismatch = source.Mismatch($"the field '{name}'");
        return FunctionResponder.RejectAsync(
            context,
            mismatch.IsDenied ? StatusTable.AccessDenied : StatusTable.BadPayload,
            source.Describe(function.Address, mismatch.Error)
        );
    }

    public static string Describe(PartitionHome home) =>
        home.Header is { } header
            ? $"the header '{header}'"
            : $"a path segment {home.RouteSegment} after the function's name";

    private static Task? RejectUser(
        HttpContext context,
        DeployedFunction function,
        PartitionKeyPlace claim
    )
    {
        var isKnown = context.User.Identities.Any(identity => identity.IsAuthenticated);
        var found = claim.Read(new(new() { User = context.User }, null, true), default);
        return isKnown && found.Key is not null
            ? null
            : FunctionResponder.RejectAsync(
                context,
                isKnown ? StatusTable.AccessDenied : StatusTable.SignInRequired,
                $"'{function.Address}' takes its partition key from {claim}, "
                    + (
                        isKnown
                            ? $"which {found.Error ?? "the user lacks"}."
                            : "but no user is signed in."
                    )
            );
    }

    private static string? Segment(RouteValueDictionary values, int wanted)
    {
        if (values[FunctionRoutes.Rest] is not string rest)
        {
            return null;
        }

        var index = 0;
        foreach (var range in rest.AsSpan().Split('/'))
        {
            if (index++ == wanted)
            {
                return rest[range];
            }
        }

        return null;
    }
}
