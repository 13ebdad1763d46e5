using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Hosting.Checks;
using Waverless.Scripts;
using Waverless.Telemetry;

namespace Waverless.AspNetCore;

/// <summary>A setting of any package either applies or is reported.</summary>
public sealed class SettingFormTests : IDisposable
{
    private static readonly (
        string Prefix,
        Type Type,
        Func<IServiceProvider, object> Read
    )[] Classes =
    [
        ("Http:", typeof(WaverlessHttpOptions), services => HttpSettings.Read(services, null)),
        ("Telemetry:", typeof(TelemetryOptions), HostTelemetry.OptionsOf),
        ("Scripts:", typeof(ScriptOptions), OptionsOf<ScriptOptions>),
        ("", typeof(WaverlessOptions), OptionsOf<WaverlessOptions>),
    ];

    private readonly ProblemLog _log = new();

    public static TheoryData<string> Durations =>
        [.. Classes.SelectMany(one => DurationsOf(one.Type, one.Prefix))];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _log.Dispose();

    [Theory]
    [MemberData(nameof(Durations))]
    public void Every_duration_accepts_all_forms_and_refuses_an_ambiguous_one(string key)
    {
        var (prefix, _, read) = Classes.First(one =>
            key.StartsWith(one.Prefix, StringComparison.Ordinal)
        );
        var minutes = key == nameof(WaverlessOptions.ObjectRetention) ? 60 : 1;
        var duration = TimeSpan.FromMinutes(minutes);
        foreach (var text in (string[])[$"{minutes}m", $"{minutes * 60}.0s", $"{duration}"])
        {
            Assert.Empty(_log.Entries);
            using var host = Build($"{key}={text}", waverless => waverless.AddScripts(_ => { }));
            CheckKeys(host);
            var value = key[prefix.Length..]
                .Split(':')
                .Aggregate(
                    read(host.Services),
                    (one, name) => one.GetType().GetProperty(name)!.GetValue(one)!
                );
            Assert.Equal(duration, value);
        }

        using var ambiguous = Build($"{key}=00:01", waverless => waverless.AddScripts(_ => { }));
        var refusal = Assert.Throws<OptionsValidationException>(() => CheckKeys(ambiguous));
        Assert.Contains($"'Waverless:{key}' is '00:01', which is ambiguous", refusal.Message);
    }

    [Theory]
    [InlineData("JobRetention=24:00:00", "reads it as 24d")]
    [InlineData("HistoryRetention=30", "reads it as 30d")]
    [InlineData(
        "Limits:sms-api:PerKey:Rate=1 Limits:sms-api:PerKey:Period=00:30",
        "reads it as 30m"
    )]
    [InlineData("ATTEMPTMAX=3", "Did you mean 'Waverless:AttemptsMax'?")]
    [InlineData("Postgress:ConnectionString=sesame", "Did you mean 'Waverless:Postgres'?")]
    [InlineData("ApiKeys:0=sesame", "Did you mean 'Waverless:Http:ApiKeys'?")]
    [InlineData("Http:ApiKey=sesame", "Did you mean 'ApiKeys'?")]
    [InlineData("Http:ApiKeys=sesame", "'Waverless:Http:ApiKeys:0'")]
    [InlineData("Http:Keys:0:Rol=View", "Did you mean 'Role'?")]
    [InlineData("Http:Packages:EntriesMax=1", "'Waverless:Http:Packages' does not exist")]
    [InlineData("Telemetry:Endpoint=x", "The settings are Otlp, Loki")]
    [InlineData("Processes:StartTimout=1s", "Did you mean 'StartTimeout'?")]
    [InlineData("Processes:Standby=shop", "a single value has no effect")]
    [InlineData("Packages:EntryMax=1", "'Waverless:Packages:EntryMax' does not exist")]
    [InlineData("WasmDisabledFeatures:0=Memory64", "takes a single value")]
    [InlineData("Outbound:AlowedHosts=x", "Waverless:Outbound:AlowedHosts is invalid")]
    [InlineData("FairnessWeights:a:b=0", "The weight of 'a:b'")]
    [InlineData("Apps:0=apps", "passes to AddWaverless")]
    [InlineData("Greeting=sesame", "'Waverless:Greeting' does not exist")]
    [InlineData("Http:StrictBinding=true", "'Waverless:Http:StrictBinding' does not exist")]
    [InlineData("Defaults=1.3", ":Defaults' does not exist")]
    [InlineData("Compatibility:StrictJobs=false", ":Compatibility' does not exist")]
    public async Task A_doubtful_setting_stops_the_host(string settings, string expected)
    {
        using var host = Build(settings);

        var refusal = await Assert.ThrowsAsync<OptionsValidationException>(() =>
            host.StartAsync(Ct)
        );

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Limits:SmsApi:Rate=5", "Did you mean 'sms-api'?")]
    [InlineData("Limits:other:Rate=5", "no deployed function uses")]
    [InlineData("Secrets:SHOP:key=sesame", "the manifest of 'shop' does not list")]
    [InlineData("Config:shpo:color=red", "Did you mean 'shop'?")]
    [InlineData("Processes:Standby:0=Shop", "Did you mean 'shop'?")]
    [InlineData("Outbound:Credentials:pay:App=shops", "Did you mean 'shop'?")]
    [InlineData("Secrets:later:key=sesame", "'later', which is not deployed", LogLevel.Information)]
    [ExpectsLog(LogId.SettingDoubtful)]
    public async Task A_name_that_matches_nothing_is_logged_and_shown_by_doctor(
        string settings,
        string expected,
        LogLevel level = LogLevel.Warning
    )
    {
        using var host = Build(
            $"Limits:SMS-API:Rate=1 Limits:db:Rate=1 {settings}",
            waverless =>
                waverless
                    .AddLimit("sms-api", limit => limit.Concurrency(1))
                    .AddFunction("shop/f", () => 1, function => function.Rpc().Limit("db"))
        );
        await host.StartAsync(Ct);

        AssertLogged(level, expected);
        Assert.Contains(
            host.Services.GetRequiredService<NodeChecks>().RunAll(),
            finding => finding.Description == _log.Entries.Single().Text
        );
        await host.StopAsync(Ct);
    }

    [Theory]
    [InlineData("Http:ApiKeys:0=sesame", "MapWaverless.")]
    [InlineData("Telemetry:LokiTenant=a", "MapWaverless or AddTelemetry.")]
    [InlineData("Scripts:Any=1", "AddScripts.")]
    [ExpectsLog(LogId.SettingDoubtful)]
    public async Task A_setting_of_a_feature_that_the_host_lacks_is_logged(
        string settings,
        string method
    )
    {
        using var host = Build(settings);
        await host.StartAsync(Ct);

        AssertLogged(LogLevel.Warning, $"this host does not call {method}");
        await host.StopAsync(Ct);
    }

    [Fact]
    public async Task The_settings_of_features_in_use_are_not_logged()
    {
        using var host = Build(
            $"Telemetry:LokiTenant=a {DurationsOf(typeof(ScriptOptions), "Scripts:").First()}=1m",
            waverless => waverless.AddTelemetry().AddScripts(scripts => scripts.AddJavaScript())
        );
        await host.StartAsync(Ct);

        Assert.Empty(_log.Entries);
        await host.StopAsync(Ct);
    }

    [Fact]
    [ExpectsLog(LogId.SettingMisspelled)]
    public void A_misspelled_setting_without_a_value_is_logged()
    {
        using var host = Build(
            "AttemptMax=",
            waverless =>
                waverless.Services.AddLogging(log =>
                    log.AddFilter((category, _) => category == "Waverless.Hosting.NodeLifetime")
                )
        );

        CheckKeys(host);

        AssertLogged(LogLevel.Warning, "Did you mean 'Waverless:AttemptsMax'?");
    }

    [Fact]
    public void A_duration_with_a_unit_leaves_the_other_values_unchanged()
    {
        using var configuration = new ConfigurationManager
        {
            ["W:DrainTimeout"] = "3s",
            ["W:JobRetention"] = "24:00:00",
            ["W:DataFolder"] = null,
            ["W:CertificateFolder:0"] = "x",
            ["W:CodeVersion"] = "30d",
            ["W:FairnessWeights:eu"] = "2",
            ["W:FairnessWeights:eu:7"] = "3",
            ["W:FairnessWeights:us:a:b"] = "0.5",
        };
        var options = new WaverlessOptions();

        options.Read(configuration.GetSection("W"));

        Assert.Equal((3, 24), (options.DrainTimeout.Seconds, options.JobRetention.Days));
        Assert.Null(options.DataFolder);
        Assert.Equal(
            ("waverless-certificates", "30d"),
            (options.CertificateFolder, options.CodeVersion)
        );
        Assert.Equal(
            new Dictionary<string, double>
            {
                ["eu"] = 2,
                ["eu:7"] = 3,
                ["us:a:b"] = 0.5,
            },
            options.FairnessWeights
        );
    }

    [Fact]
    public void The_error_for_a_value_out_of_range_names_the_ambiguity()
    {
        using var host = Build("DrainTimeout=30");
        var refusal = Assert.Throws<OptionsValidationException>(() => CheckKeys(host));
        Assert.Contains("reads it as 30d", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_passed_section_is_checked_but_a_root_can_contain_other_settings()
    {
        using var root = new ConfigurationManager
        {
            ["NODE"] = "x",
            ["Http:Proxy"] = "x",
            ["JobRetention"] = "2d",
            ["Own:Http:MapHealth"] = "false",
        };
        using var whole = Build("DrainTimeout=0 Old=", w => w.Services.AddWaverless(root));
        CheckKeys(whole);
        Assert.Empty(_log.Entries);
        Assert.Equal(2, OptionsOf<WaverlessOptions>(whole.Services).JobRetention.Days);

        using var part = Build(
            "DrainTimeout=0",
            w => w.Services.AddWaverless(root.GetSection("Own"))
        );
        var refusal = Assert.Throws<OptionsValidationException>(() => CheckKeys(part));
        Assert.Contains(
            "Set 'Waverless:Http:MapHealth'",
            refusal.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("True", true, "1.5m")]
    [InlineData("TRUE", true, "00:01:30")]
    [InlineData("False", false, "0.00:01:30")]
    [InlineData("FALSE", false, "90000ms")]
    public void A_manifest_accepts_all_forms(string flag, bool expected, string duration)
    {
        var yaml = $"fns:\n f:\n  timer:\n   every: {duration}\n   overlap: {flag}";
        var timer = ManifestReader.Parse(yaml, "app.yaml", "a")[0].Functions[0].Timer!;
        Assert.Equal(TimeSpan.FromSeconds(90), timer.Interval);
        Assert.Equal(expected, timer.MayOverlap);
    }

    private static IEnumerable<string> DurationsOf(Type type, string prefix) =>
        from property in type.GetProperties()
        let kind = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType
        from key in kind == typeof(TimeSpan) ? [prefix + property.Name]
        : kind != type && kind.Namespace!.StartsWith("Waverless", StringComparison.Ordinal)
            ? DurationsOf(kind, $"{prefix}{property.Name}:")
        : []
        select key;

    private static T OptionsOf<T>(IServiceProvider services)
        where T : class => services.GetRequiredService<IOptions<T>>().Value;

    private static void CheckKeys(IHost host) =>
        host.Services.GetRequiredService<SettingsCheck>().CheckKeys();

    private void AssertLogged(LogLevel level, string expected)
    {
        var entry = Assert.Single(_log.Entries);
        Assert.Contains(expected, entry.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", entry.Text, StringComparison.Ordinal);
        Assert.Equal(level, entry.Level);
    }

    private IHost Build(string settings, Action<IWaverlessBuilder>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { Args = [.. settings.Split(' ').Select(one => $"Waverless:{one}")] }
        );
        builder.Logging.AddProvider(_log);
        builder.Services.AddWaverless(configure).AddWaverless(waverless => waverless.UseMemory());
        return builder.Build();
    }

    private sealed class ProblemLog : TextLog
    {
        public ConcurrentQueue<(LogLevel Level, string Text)> Entries { get; } = new();

        protected override void Hear(LogLevel level, int id, string text, Exception? exception)
        {
            if (id is LogId.SettingMisspelled or LogId.SettingDoubtful)
            {
                Entries.Enqueue((level, text));
            }
        }
    }
}
