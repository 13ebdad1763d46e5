using Waverless.Apps;
using Waverless.Scripts;

namespace CustomerScripts;

/// <summary>Lets the signed-in tenant read, deploy and roll back its rule.</summary>
internal static class RuleEndpoints
{
    public static async Task<Rule> GetAsync(
        Tenant tenant,
        IScripts scripts,
        IApps apps,
        CancellationToken ct
    )
    {
        var (version, script, _) = (await scripts.FindAsync(tenant.App, ct: ct))!;
        var app = await apps.FindAsync(tenant.App, ct);
        return new(new(script.Language, script.Source!), version, app!.Versions);
    }

    public static async Task<IResult> DeployAsync(
        Edit edit,
        Tenant tenant,
        IScripts scripts,
        IApps apps,
        CancellationToken ct
    )
    {
        var script = edit.Draft.ToScript(tenant);
        var check = await scripts.CheckAsync(tenant.App, script, ct);
        if (!check.Functions.Contains(Draft.Function))
        {
            var missing = new ScriptProblem(
                null,
                0,
                0,
                $"The rule needs a function '{Draft.Function}'."
            );
            return Results.UnprocessableEntity(check.IsValid ? [missing] : check.Errors);
        }

        return await ChangeAsync(() =>
            apps.DeployAsync(tenant.App, script.Replacing(edit.Version), ct)
        );
    }

    public static Task<IResult> RollBackAsync(
        string version,
        Tenant tenant,
        IApps apps,
        CancellationToken ct
    ) => ChangeAsync(() => apps.RollBackAsync(tenant.App, version, ct));

    public static ScriptDeclarationFile GetDeclarations(
        ScriptLanguage language,
        Tenant tenant,
        IScripts scripts
    ) => scripts.GetDeclarations(tenant.App, language);

    public static async Task<Usage> GetUsageAsync(
        Tenant tenant,
        IScriptUsage usage,
        CancellationToken ct
    )
    {
        var used = await usage.GetAsync(tenant.App, ct);
        return new(
            used.Calls,
            used.Failures,
            used.ProcessorTime.TotalMilliseconds,
            used.InputBytes + used.OutputBytes + used.StoreBytes
        );
    }

    private static async Task<IResult> ChangeAsync(Func<Task> change)
    {
        try
        {
            await change();
            return Results.NoContent();
        }
        catch (AppRejectedException rejection)
        {
            return Results.UnprocessableEntity(ScriptProblem.From(rejection));
        }
        catch (AppOperationException refusal)
        {
            return Results.Problem(refusal.Message, statusCode: StatusCodes.Status409Conflict);
        }
    }
}

internal sealed record Rule(Draft Draft, string Version, IReadOnlyList<StoredVersion> Versions);

/// <summary>A draft, and the version that was active when the editor loaded the rule.</summary>
internal sealed record Edit(Draft Draft, string Version);

internal sealed record Usage(long Calls, long Failures, double ProcessorMilliseconds, long Bytes);
