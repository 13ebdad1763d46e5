using System.Collections.Frozen;
using System.Collections.Immutable;
using Waverless.Apps.Packaging;
using Waverless.Apps.Reading;

namespace Waverless.Apps;

/// <summary>Rejects a manifest that exceeds the host's grants, and fills in its unset limits.</summary>
/// <param name="package">The version to check.</param>
/// <param name="grants">The host's grants.</param>
/// <param name="boundary">The app's calls and headers.</param>
/// <param name="generated">Limits that the runtime writes into manifests. They count as unset.</param>
internal sealed class ConfinementCheck(
    AppPackage package,
    Confinement grants,
    AppBoundary boundary,
    FunctionLimits? generated
)
{
    private const string Concurrency = "limits: concurrency";
    private const string Scheduling = "Scheduling()";

    private readonly HashSet<ManifestError> _errors = [];

    /// <summary>The keys that a confined app can have. Any other key is rejected.</summary>
    public static FrozenSet<string> KnownKeys { get; } =
        FrozenSet.Create(
            StringComparer.Ordinal,
            (
                // Keys that affect only the app itself.
                "fns default shares named_limits snapshot instance idempotent commit isolation value "
                + "on_poison retry batch history sensitive env config content_type rpc messages "
                + "dead_letters former_names condition timer debounce args sync "
                // Keys that this class compares with the grants.
                + "partition quota scheduler affinity limits limited_by secrets http_out wasi calls sends "
                + "kvs tenants event http.get http.post http.put http.delete http.patch http.any"
            ).Split(' ')
        );

    private AppManifest App => package.Manifest;

    private string File =>
        field ??= package.Files.Keys.FirstOrDefault(PackageContent.IsManifest) ?? "app.yaml";

    private ManifestPlaces Written => field ??= new(package, File);

    // The author of a script sees its template, and not the generated manifest.
    private ManifestPlaces Shown =>
        field ??=
            boundary.IsOfScript && package.Files.ContainsKey(ScriptFiles.Template)
                ? new(package, ScriptFiles.Template)
                : Written;

    /// <exception cref="ManifestException">The manifest asks for more than the host grants.</exception>
    public AppManifest Apply()
    {
        foreach (var key in Written.Keys.Where(key => !KnownKeys.Contains(key.Value)))
        {
            _errors.Add(
                new(File, key.Line, key.Column, $"A confined app cannot have '{key.Value}'.")
            );
        }

        var reserved = App
            .Functions.Where(one => Written.FindOwn(one.Name, Concurrency) is not null)
            .Sum(one => one.Limits.Concurrency);
        var shared = Math.Max(1, grants.Limits.Concurrency - reserved);
        var confined = App with
        {
            Confinement = grants,
            Boundary = boundary,
            Limits = Fill(null, App.Limits, shared),
            Functions =
            [
                .. App.Functions.Select(one =>
                    one with
                    {
                        Limits = Fill(one.Name, one.Limits, shared),
                    }
                ),
            ],
            Quota = grants.Storage is { } storage
                ? new()
                {
                    Bytes = App.Quota?.Bytes ?? storage.Bytes,
                    Keys = App.Quota?.Keys ?? storage.Keys,
                }
                : null,
        };
        CheckApp(confined);
        foreach (var function in confined.Functions)
        {
            CheckOtherApps(function);
            CheckHost(function);
            CheckLimits(function);
        }

        return _errors.Count == 0
            ? confined
            : throw new ManifestException(App.Name, [.. _errors.OrderBy(error => error.Line)]);
    }

    private static bool Lists(ImmutableArray<string> patterns, string name) =>
        patterns.Any(pattern => NamePattern.Matches(pattern, name));

    private FunctionLimits Fill(string? function, FunctionLimits limits, int concurrency)
    {
        return limits with
        {
            Timeout = Choose(
                "limits: timeout",
                limits.Timeout,
                generated?.Timeout,
                grants.Limits.Timeout
            ),
            Memory = Choose(
                "limits: memory",
                limits.Memory,
                generated?.Memory,
                grants.Limits.Memory
            ),
            Body = Choose("limits: body", limits.Body, null, grants.Limits.Body),
            Concurrency = Choose(
                Concurrency,
                limits.Concurrency,
                generated?.Concurrency,
                concurrency
            ),
        };

        T Choose<T>(string key, T value, T? preset, T granted)
            where T : struct, IComparable<T> =>
            Written.Find(function, key) is null
            || (value.Equals(preset) && value.CompareTo(granted) > 0)
                ? granted
                : value;
    }

    private void CheckApp(AppManifest app)
    {
        Demand(
            app.Partitions <= grants.Partitions,
            null,
            "partition",
            $"Partitions({app.Partitions})"
        );
        Demand(app.Scheduler is null || grants.HasScheduling, null, "scheduler", Scheduling);
        Demand(
            App.Quota is null
                || (
                    app.Quota?.Bytes <= grants.Storage?.Bytes
                    && app.Quota?.Keys <= grants.Storage?.Keys
                ),
            null,
            "quota",
            "Storage(bytes, keys)"
        );

        // A function with its own concurrency or queue has slots in addition to those of the app.
        var separate = app.Functions.RemoveAll(one =>
            (one.Limits.Concurrency, one.Limits.Queue) == (app.Limits.Concurrency, app.Limits.Queue)
        );
        var slots =
            separate.Sum(one => one.Limits.Concurrency)
            + (separate.Length < app.Functions.Length ? app.Limits.Concurrency : 0);
        Demand(
            slots <= grants.Limits.Concurrency,
            separate.LastOrDefault(),
            Concurrency,
            $"Concurrency({slots})"
        );
    }

    private void CheckOtherApps(FunctionManifest function)
    {
        foreach (var pattern in function.Calls)
        {
            var names = pattern.Split('/');
            Demand(
                names[0] == App.Name
                    || NamePattern.Covers(grants.Calls.AsSpan(), names[0], names[1])
                    // Predicates are not cached, so they decide at each call.
                    || !boundary.CallRules.IsEmpty,
                function,
                "calls",
                $"Calls(\"{pattern}\")"
            );
        }

        foreach (var target in function.Sends.Where(target => target.App != App.Name))
        {
            Demand(
                NamePattern.Covers(grants.Sends.AsSpan(), target.App, target.Function),
                function,
                "sends",
                $"Sends(\"{target}\")"
            );
        }

        var owners = function
            .Kvs.Select(grant => grant.Pattern.App)
            .Union(function.Triggers.Select(trigger => trigger.Pattern.App));
        foreach (var owner in owners.OfType<string>())
        {
            Demand(Lists(grants.KeyOwners, owner), function, "kvs", $"KeysOf(\"{owner}\")");
        }

        Demand(
            function.Tenants == TenantMode.Own || grants.HasAllTenants,
            function,
            "tenants",
            "AllTenants()"
        );
    }

    private void CheckHost(FunctionManifest function)
    {
        foreach (var http in function.Http.Append(function.HttpAny).OfType<HttpTrigger>())
        {
            Demand(
                grants.HasHttp,
                function,
                http.IsAny ? "http.any" : $"http.{http.Method.ToLowerInvariant()}",
                "Http()"
            );
        }

        // A function can read its partition key.
        if (function.Home?.Header is { } header)
        {
            Demand(boundary.MayRead(header), function, "partition", $"Headers(\"{header}\")");
        }

        foreach (var host in function.HttpOut)
        {
            Demand(
                HostPattern.Parse(host) is { } entry && grants.Hosts.Any(one => one.Covers(entry)),
                function,
                "http_out",
                $"Hosts(\"{host}\")"
            );
        }

        foreach (var name in function.Secrets)
        {
            Demand(Lists(grants.Secrets, name), function, "secrets", $"Secrets(\"{name}\")");
        }

        foreach (var (name, _) in function.LimitedBy)
        {
            Demand(
                App.NamedLimits.Any(own => own.FullName == name) || Lists(grants.NamedLimits, name),
                function,
                "limited_by",
                $"NamedLimits(\"{name}\")"
            );
        }
    }

    private void CheckLimits(FunctionManifest function)
    {
        var (asked, most, temp) = (function.Limits, grants.Limits, function.Wasi?.TempBytes ?? 0);
        Demand(
            asked.Timeout <= most.Timeout,
            function,
            "limits: timeout",
            $"Timeout, which is now {DurationSyntax.Format(most.Timeout)}"
        );
        var memory = $"Memory, which is now {SizeSyntax.Format(most.Memory)}";
        Demand(asked.Memory <= most.Memory, function, "limits: memory", memory);
        Demand(temp <= most.Memory, function, "wasi: temp", memory);
        Demand(
            asked.Body <= most.Body,
            function,
            "limits: body",
            $"Body, which is now {SizeSyntax.Format(most.Body)}"
        );
        if (!grants.HasScheduling)
        {
            Demand(asked.Queue <= most.Queue, function, "limits: queue", Scheduling);
            Demand(asked.BacklogPerKey is null, function, "limits: backlog_per_key", Scheduling);
            Demand(
                Written.Find(function.Name, "affinity") is null,
                function,
                "affinity",
                Scheduling
            );
        }
    }

    private void Demand(bool isGranted, FunctionManifest? function, string key, string grant)
    {
        if (!isGranted && _errors.Count < ErrorList.CountMax)
        {
            var at = Shown.Find(function?.Name, key);
            _errors.Add(
                new(
                    File,
                    at?.Line ?? function?.Line ?? 1,
                    at?.Column ?? 1,
                    Confinement.Refusal($"have this '{key}'", grant)
                )
            );
        }
    }
}
