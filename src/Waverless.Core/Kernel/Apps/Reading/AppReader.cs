using System.Collections.Immutable;

namespace Waverless.Apps.Reading;

/// <summary>Reads an app from a manifest.</summary>
internal sealed class AppReader
{
    private const string FunctionsExpected = "a mapping of function names";

    private readonly string _name;
    private readonly ManifestContext _context;

    private AppReader(string name, ErrorList errors) =>
        (_name, _context) = (name, new(name, errors));

    /// <summary>
    /// Reads an app. <paramref name="body"/> either lists the functions directly, or contains app
    /// settings and lists the functions under <c>fns</c>.
    /// </summary>
    public static AppManifest Read(
        string name,
        YamlNode place,
        YamlNode body,
        ErrorList errors,
        out bool dependsOnName
    )
    {
        if (NameRules.RefuseApp(name) is { } reason)
        {
            var shown = YamlScalar.Shorten(name);
            errors.Add(place, $"The app name '{shown}' {reason}", NameRules.Expected);
        }

        var reader = new AppReader(name, errors);
        var manifest =
            body is YamlMapping mapping && mapping.Find("fns") is { } functions
                ? reader.ReadWithSettings(mapping, functions)
                : reader.Finish(reader.ReadFunctions(body, place, Seed), body);
        dependsOnName = reader._context.HasUsedName;
        return manifest;
    }

    private AppManifest ReadWithSettings(YamlMapping mapping, YamlEntry functions)
    {
        var errors = _context.Errors;
        var fields = Fields.Of(mapping, ManifestKeys.App, $"The app '{_name}'", errors);
        NamedLimitsReader.Declare(_context, fields["named_limits"]);
        var seed = SettingsReader.Apply(_context, fields, Seed);
        var manifest = Finish(ReadFunctions(functions.Value, functions.Key, seed), functions.Value);
        var partitions = _context.Scalars.Integer(
            fields["partition"],
            1,
            AppManifest.PartitionsMax
        );
        var named = _context.Scalars.Text(fields["default"], "the name of a function");
        if (named is not null && manifest.Find(named) is null)
        {
            ReportMissingFunction((YamlScalar)fields["default"]!.Value, manifest);
        }

        return manifest with
        {
            DefaultFunction = named ?? manifest.DefaultFunction,
            Shares = SharesReader.Read(_context, fields["shares"]),
            Limits = seed.Limits,
            NamedLimits = [.. _context.NamedLimits],
            Partitions = partitions ?? manifest.Partitions,
            Quota = QuotaReader.Read(_context, fields["quota"], out var outputQuota),
            OutputQuota = outputQuota,
            Scheduler = SchedulerReader.Read(_context, fields["scheduler"]),
            Snapshot = ReadSnapshot(fields["snapshot"]),
            Drain = _context.Scalars.Duration(
                fields["drain"],
                TimeSpan.FromSeconds(1),
                CascadeHold.TimeoutMax
            ),
        };
    }

    private SnapshotSettings? ReadSnapshot(YamlEntry? entry)
    {
        if (entry?.Value is not YamlMapping mapping)
        {
            return _context.Scalars.Word(entry, "false", "true") == 1 ? new(WarmUp: null) : null;
        }

        var fields = Fields.Of(mapping, ManifestKeys.Snapshot, "'snapshot'", _context.Errors);
        return new(
            _context.Scalars.Text(fields["warm_up"], "the name of an export, or a path such as /")
        );
    }

    private ImmutableArray<FunctionManifest> ReadFunctions(
        YamlNode node,
        YamlNode place,
        FunctionManifest seed
    )
    {
        if (node is not YamlMapping { Entries.IsEmpty: false } mapping)
        {
            var at = node is YamlScalar { IsNull: true } ? place : node;
            var message = $"The app '{YamlScalar.Shorten(_name)}' has no functions";
            _context.Errors.Add(at, message, FunctionsExpected);
            return [];
        }

        if (mapping.Entries.Length > AppManifest.FunctionsMax)
        {
            var count = mapping.Entries.Length;
            var most = AppManifest.FunctionsMax;
            _context.Errors.Add(mapping, $"The app has {count} functions", $"at most {most}");
            return [];
        }

        var reader = new FunctionReader(_context, seed);
        return [.. mapping.Entries.Select(reader.Read)];
    }

    private AppManifest Finish(ImmutableArray<FunctionManifest> functions, YamlNode body)
    {
        var manifest = new AppManifest
        {
            Name = _name,
            Functions = functions,
            DefaultFunction = FindDefault(body),
            Partitions = FunctionSplit.DefaultPartitionsOf(functions),
        };
        foreach (var (name, user) in _context.Conditions)
        {
            if (manifest.Find(name.Value) is null)
            {
                ReportMissingFunction(name, manifest);
            }
            else if (name.Value == user)
            {
                _context.Errors.Add(name, "A function cannot be its own condition");
            }
        }

        SendsReader.Check(_context, manifest);
        foreach (var function in functions)
        {
            if (
                function.FormerNames.FirstOrDefault(name => manifest.Find(name) is not null) is
                { } name
            )
            {
                _context.Errors.Add(
                    body,
                    $"'{name}' is a former name of '{function.Name}', but also a function",
                    "a name that is no longer used"
                );
            }
        }

        foreach (
            var name in _context.DeadLetterSources.Where(name => manifest.Find(name.Value) is null)
        )
        {
            ReportMissingFunction(name, manifest);
        }

        foreach (var (function, error) in StageRules.FindErrors(manifest))
        {
            _context.Errors.Add(function.Line, 1, error);
        }

        PartitionRules.Check(manifest, _context.Errors);
        return manifest;
    }

    private string? FindDefault(YamlNode body)
    {
        string? found = null;
        foreach (var function in (body as YamlMapping)?.Entries ?? [])
        {
            if (LegacyFunctionReader.FindDefault(function.Value) is not { } entry)
            {
                continue;
            }

            if (found is not null)
            {
                _context.Errors.Add(entry.Key, $"'{found}' is already the app's default function");
            }

            found ??= function.Name;
        }

        return found;
    }

    private void ReportMissingFunction(YamlScalar name, AppManifest manifest)
    {
        var guess =
            FunctionSpelling.Find(manifest, name.Value)
            ?? Suggestion.For(name.Value, manifest.Functions.Select(f => f.Name));
        var expected =
            "a function of this app" + (guess is null ? "" : $"; did you mean '{guess}'?");
        _context.Errors.Add(name, $"The app has no function {name.Kind}", expected);
    }

    private static FunctionManifest Seed { get; } = new() { Name = "" };
}

/// <summary>Reads <c>quota: {bytes, keys, output}</c>.</summary>
internal static class QuotaReader
{
    public static AppQuota? Read(ManifestContext context, YamlEntry? entry, out long? output)
    {
        output = null;
        if (entry is null)
        {
            return null;
        }

        var fields = Fields.Of(entry.Value, ManifestKeys.Quota, "'quota'", context.Errors);
        var quota = new AppQuota
        {
            Bytes = context.Scalars.Size(fields["bytes"], 0, long.MaxValue),
            Keys = context.Scalars.Integer(fields["keys"], 0, int.MaxValue),
        };
        output = context.Scalars.Size(fields["output"], 0, long.MaxValue);

        // A quota for output alone must not replace the host's default quota for data.
        return output is not null && quota is { Bytes: null, Keys: null } ? null : quota;
    }
}

/// <summary>
/// Reads <c>scheduler: name</c>. Whether the scheduler exists is checked at deployment, because
/// hosts can add their own schedulers.
/// </summary>
internal static class SchedulerReader
{
    private const string Expected = "the name of a scheduler, such as 'locality'";

    public static string? Read(ManifestContext context, YamlEntry? entry)
    {
        if (context.Scalars.Text(entry, Expected) is not { } name)
        {
            return null;
        }

        if (NameRules.RefuseFunction(name) is null)
        {
            return name;
        }

        context.Errors.Add(entry!.Value, $"'scheduler' is {entry.Value.Kind}", Expected);
        return null;
    }
}
