using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Operations;

namespace Waverless.Scripts.Grants;

/// <summary>All grants of a host. Thread-safe.</summary>
internal sealed class GrantCatalog(IServiceProvider services, IReadOnlyList<BoundGrant> grants)
{
    private static readonly GrantSet None = new([]);

    private ConcurrentDictionary<string, GrantSet> Sets => field ??= new();

    /// <summary>The environment of .NET functions, which grants share.</summary>
    public ManagedEnvironment Functions =>
        field ??= services
            .GetServices<IFunctionRuntime>()
            .OfType<ManagedRuntime>()
            .Single()
            .Environment;

    public static GrantCatalog Of(IServiceProvider services) =>
        services.GetService<GrantCatalog>() ?? new(services, []);

    /// <summary>Returns the grants of an app, or for null, those that all apps have.</summary>
    public GrantSet For(string? app)
    {
        var own = grants
            .Where(grant =>
                grant.Registration.Apps is not { } apps
                || (app is not null && ScriptPermissions.Ask(apps, app))
            )
            .ToList();
        return own is []
            ? None
            : Sets.GetOrAdd(
                string.Join(' ', own.Select(grant => grant.Name)),
                static (_, own) => new(own),
                own
            );
    }
}

/// <summary>The grants of an app. Apps with the same grants share an instance. Thread-safe.</summary>
internal sealed class GrantSet(IReadOnlyList<BoundGrant> grants)
{
    private readonly Dictionary<string, BoundGrant> _byName = grants.ToDictionary(grant =>
        grant.Name
    );

    public IReadOnlyList<string> Names { get; } = [.. grants.Select(grant => grant.Name)];

    /// <summary>The names as a JSON array.</summary>
    public ScriptReply Reply { get; } =
        Replies.Value(json =>
        {
            json.WriteStartArray();
            foreach (var grant in grants)
            {
                json.WriteStringValue(grant.Name);
            }

            json.WriteEndArray();
        });

    /// <summary>Declares the interface <c>Grants</c> and the namespace <c>Host</c>.</summary>
    public string TypeScript => field ??= new TypeScriptDeclarations(grants).Write();

    /// <summary>Source that is compiled with a C# script. Empty without grants.</summary>
    public string CSharp =>
        field ??= grants.Count == 0 ? "" : new CSharpDeclarations(grants).Write();

    public BoundGrant? Find(string name) => _byName.GetValueOrDefault(name);
}
