using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps;
using Waverless.AspNetCore.Problems;
using Waverless.Cluster.Views;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Queries;
using Waverless.Entities.Storing;
using Waverless.Hosting.Api;
using Waverless.Hosting.Views;
using Waverless.Runtime.Managed;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>Routes that list the entity types of an app, and query the entities of a type.</summary>
/// <remarks>
/// Tenants with their own indexes are read one after the other. A cursor has the form <c>TENANT:CURSOR</c>.
/// </remarks>
internal sealed class EntityRoutes(NodeAccess node)
{
    private const string Path = ApiPath.Root + "entities/{app}";

    private static readonly string[] Names =
    [
        "index",
        "equal",
        "from",
        "to",
        "partitionKey",
        "limit",
        "after",
    ];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        routes.MapMethods(
            Path,
            [HttpMethods.Get],
            guard.Protect(AppData.For(node, ListTypesAsync))
        );
        routes.MapMethods(
            Path + "/{type}",
            [HttpMethods.Get],
            guard.Protect(AppData.For(node, ListAsync))
        );
    }

    private Task ListTypesAsync(HttpContext context, DeployedApp app) =>
        ManagementResponse.WriteAsync(
            context,
            new EntityTypeList([
                .. TypesOf(app)
                    .Select(one => one.Info)
                    .OrderBy(one => one.Name, StringComparer.Ordinal),
            ])
        );

    private IEnumerable<(EntityKind Kind, EntityTypeInfo Info)> TypesOf(DeployedApp app)
    {
        var all = node.VisibleStore(app.Manifest.Name).Entities?.Kinds ?? [];
        var kinds = all.RemoveAll(kind =>
            all.Any(other => other.Area == kind.Area && other.Version > kind.Version)
        );
        return from kind in kinds
            let name = kinds.Count(other => other.Name == kind.Name) > 1
                ? kind.Contract.Type.FullName!
                : kind.Name
            select (
                kind,
                new EntityTypeInfo(name, $"{kind.Pattern}", IndexesOf(kind), kind.KeyName)
            );
    }

    // A cursor contains the indexed values, so an index with a sensitive value is not offered.
    private static string[] IndexesOf(EntityKind kind)
    {
        var hidden = SensitiveFields.Of(SensitiveContract.Of(kind.Contract).AsPayload);
        return
        [
            .. kind
                .IndexProperties.Where(index =>
                    hidden is null || !(hidden.HidesPayload || index.Any(hidden.Contains))
                )
                .Select(index => string.Join(',', index)),
        ];
    }

    private async Task ListAsync(HttpContext context, DeployedApp app)
    {
        var name = (string)context.Request.RouteValues["type"]!;
        if (TypesOf(app).FirstOrDefault(one => one.Info.Name == name) is not ({ } kind, var type))
        {
            await ProblemWriter.WriteAsync(
                context,
                StatusTable.NotFound,
                $"App '{app.Manifest.Name}' has no entity type '{name}' on this node. Register the type "
                    + "with BuildIndexes<T>."
            );
            return;
        }

        try
        {
            await ManagementResponse.WriteAsync(
                context,
                await node.Commits.Lockouts.ReadWholeAsync(
                    app.Manifest.Name,
                    TenantRows.Selected,
                    () => ReadAsync(app, kind, QueryOf(context, type), context.RequestAborted)
                )
            );
        }
        catch (Exception failure)
            when (failure is ArgumentException or InvalidOperationException or JsonException)
        {
            await ProblemWriter.WriteAsync(
                context,
                failure is ArgumentException ? StatusTable.BadRequest : StatusTable.Conflict,
                failure.Message
            );
        }
    }

    private static TextQuery QueryOf(HttpContext context, EntityTypeInfo type)
    {
        var (query, values) = (ViewResponses.QueryOf(context), context.Request.Query);
        var wrong = query.Arguments.Keys.FirstOrDefault(name =>
            !Names.Contains(name) || (name != "equal" && values[name].Count > 1)
        );
        var refusal =
            ViewPage.Read(query, out var page)?.Message
            ?? (
                wrong is not null
                    ? $"'{wrong}' is unknown or repeated; expected: {string.Join(", ", Names)}."
                : query["index"] is { } index && !type.Indexes.Contains(index)
                    ? $"'index' is '{index}'; expected one of [{string.Join("; ", type.Indexes)}]."
                : null
            );
        return refusal is null
            ? new(
                query["index"]?.Split(',') ?? [],
                [.. values["equal"].OfType<string>()],
                query["from"],
                query["to"],
                query["partitionKey"],
                page.After,
                page.Limit
            )
            : throw new ArgumentException(refusal);
    }

    private async ValueTask<EntityList> ReadAsync(
        DeployedApp app,
        EntityKind kind,
        TextQuery query,
        CancellationToken ct
    )
    {
        var store = node.VisibleStore(app.Manifest.Name);
        var isAcross = TenantRows.Selected is null;
        var parts = (isAcross ? await store.SplitAsync(kind.Pattern, ct) : [store])
            .Cast<IIndexingStore>()
            .Select(part => (Store: part, Tenant: part.Tenant?.Caller.Key ?? ""))
            .ToList();
        if (
            (query.After ?? ":").Split(':') is not [var first, var cursor]
            || (query.After is not null && !isAcross && first != TenantRows.Selected)
        )
        {
            throw new ArgumentException(
                "'after' is not valid; expected 'next' of the previous page."
            );
        }

        var found = new List<EntityInfo>();
        foreach (
            var (part, tenant) in parts
                .Where(one => string.CompareOrdinal(one.Tenant, first) >= 0)
                .OrderBy(one => one.Tenant, StringComparer.Ordinal)
        )
        {
            if (found.Count == query.Limit)
            {
                return new([.. found], $"{tenant}:");
            }

            var rest = query with
            {
                After = tenant == first ? cursor : null,
                Limit = query.Limit - found.Count,
            };
            var (rows, next) = await rest.ReadAsync(kind, part, ct);
            found.AddRange(
                from row in rows
                let stored = part.Tenant?.ToStored(row.Key) ?? row.Key
                let value = Mask(kind, row)
                select new EntityInfo(
                    $"{(isAcross ? stored : row.Key)}",
                    value,
                    TenantRows.IdOf(TenantRows.OfKey(app, stored))
                )
                {
                    NamedValue = EnumNames.Apply(value.Bytes, kind.Contract) is { } named
                        ? UserData.TextOf(named)
                        : null,
                }
            );
            if (next is not null)
            {
                return new([.. found], $"{tenant}:{next}");
            }
        }

        return new([.. found], null);
    }

    private static UserData Mask(EntityKind kind, EntityRow row) =>
        UserData.Of(
            SensitiveFields
                .Of(SensitiveContract.OfResponse(row.Entity, kind.Contract))
                ?.ApplyToResponse(new(row.Json), null, [], int.MaxValue)
                .Shown
                ?? row.Json
        )!;
}
