using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Waverless.Compatibility;

namespace Waverless.Hosting;

/// <summary>How <c>Waverless:Defaults</c> and the compatibility options become behaviors.</summary>
public sealed class DefaultsTests
{
    private readonly TrapLog _log = new();

    public static TheoryData<string> Options =>
        [.. typeof(WaverlessCompatibilityOptions).GetProperties().Select(one => one.Name)];

    [Fact]
    public void Code_and_configuration_select_the_same_behaviors()
    {
        using var inCode = Build([], waverless => waverless.UseDefaults("1.2"));
        using var configured = Build(["Defaults=1.2"]);
        using var released = Build([]);

        Assert.Equal(BehaviorsOf(inCode), BehaviorsOf(configured));
        Assert.True(BehaviorsOf(inCode).StrictBinding);
        Assert.Equal(new(), BehaviorsOf(released) with { Traps = TrapWarnings.None });
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("1.0", 0)]
    [InlineData("1.1", 0)]
    [InlineData("1.2", 2)]
    [InlineData("1.3", 2)]
    public void Only_the_defaults_register_services_that_a_host_could_add_later(
        string defaults,
        int count
    )
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { Args = [$"Waverless:Defaults={defaults}"] }
        );
        var unkeyed = builder.Services.AddWaverless().Where(one => !one.IsKeyedService);

        Assert.Equal(count, unkeyed.Count(one => one.ServiceType.Name is "IKvStore" or "ITimers"));
    }

    [Fact]
    public void There_is_no_level_or_option_after_1_3()
    {
        Assert.Equal(DefaultsLevel.V13, Enum.GetValues<DefaultsLevel>().Max());
        Assert.Equal(55, Options.Count);
    }

    /// <summary>A change is a correction at every level, or new API that the user calls.</summary>
    [Fact]
    public void Behaviors_gains_no_member()
    {
        var members = typeof(Behaviors)
            .GetMembers(
                BindingFlags.Public
                    | BindingFlags.NonPublic
                    | BindingFlags.Instance
                    | BindingFlags.Static
                    | BindingFlags.DeclaredOnly
            )
            .Where(member => !member.IsDefined(typeof(CompilerGeneratedAttribute)))
            .Where(member => member is not MethodBase { IsSpecialName: true })
            .Select(member => member.Name);
        var released = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "behaviors.txt"));

        Assert.Equal(released, members.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("1.0", false)]
    [InlineData("1.1", false)]
    [InlineData("1.3", true)]
    public void A_json_number_selects_the_same_level_as_code(string level, bool hasStore)
    {
        using var json = new MemoryStream(Encoding.UTF8.GetBytes($$"""{"Defaults":{{level}}}"""));
        using var configured = new ServiceCollection()
            .AddWaverless(new ConfigurationBuilder().AddJsonStream(json).Build())
            .BuildServiceProvider();
        using var inCode = Build([], waverless => waverless.UseDefaults(level));
        var known = inCode.GetRequiredService<IServiceProviderIsService>();

        Assert.Equal(BehaviorsOf(inCode), BehaviorsOf(configured));
        Assert.Equal(hasStore, known.IsService(typeof(Kv.IKvStore)));
    }

    [Theory]
    [InlineData(
        "1.0",
        "KeepKeyPartsEscaped ReadCommittedSql RestrictHealthChecks ResumeCancelledBranches SharedBacklog "
            + "SkipObjectValidation TreatCancelledAsEnded"
    )]
    [InlineData(
        "1.1",
        "FailFastOnTooLarge FailJobsOnErrorStatus HideWorkflowTimers InheritPriority "
            + "InterruptCancelledSteps RefuseLossyValues StopAbandonedWork"
    )]
    public void An_earlier_level_sets_only_the_options_of_its_release(
        string level,
        string options
    ) =>
        Assert.Equal(
            options.Split(' '),
            EnabledAt(level)
                .Where(one => typeof(WaverlessCompatibilityOptions).GetProperty(one) is not null)
        );

    [Fact]
    public void The_newest_level_includes_the_previous_one() =>
        Assert.Empty(EnabledAt("1.2").Except(EnabledAt("1.3")));

    [Theory]
    [InlineData("", 1)]
    [InlineData("1.1", 0)]
    [InlineData("1.3", 0)]
    public async Task Only_a_host_without_a_level_logs_the_line_to_add(string level, int hints)
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { Args = [$"Waverless:Defaults={level}"] }
        );
        builder.Services.AddSingleton<ILoggerProvider>(_log).AddWaverless(one => one.UseMemory());
        using var host = builder.Build();

        await host.StartAsync(TestContext.Current.CancellationToken);
        await host.StopAsync(TestContext.Current.CancellationToken);

        Assert.Equal(hints, _log.Hints);
    }

    [Fact]
    public void A_list_of_defaults_is_refused()
    {
        using var services = Build(["Defaults:0=1.2"]);

        var failure = Assert.Throws<OptionsValidationException>(() => BehaviorsOf(services));
        Assert.Contains("Waverless:Defaults is a list", failure.Message);
    }

    [Theory]
    [MemberData(nameof(Options))]
    public void An_option_overrides_the_defaults(string option)
    {
        using var on = Build([$"Compatibility:{option}=true"]);
        using var off = Build(["Defaults=1.2", $"Compatibility:{option}=false"]);
        var behavior = typeof(Behaviors).GetProperty(option)!;

        Assert.Equal(true, behavior.GetValue(BehaviorsOf(on)));
        Assert.Equal(false, behavior.GetValue(BehaviorsOf(off)));
    }

    [Theory]
    [InlineData("Defaults=", 1)]
    [InlineData("Defaults=1.0", 0)]
    [InlineData("Defaults=1.2", 0)]
    [InlineData("Compatibility:StrictStartup=false", 0)]
    [ExpectsLog(LogId.TrapMet)]
    public void A_trap_is_logged_once_and_only_without_a_setting(string setting, int warnings)
    {
        using var services = Build([setting]);
        var traps = BehaviorsOf(services).Traps;

        traps.Report(nameof(Behaviors.StrictStartup), "First.");
        traps.Report(nameof(Behaviors.StrictStartup), "Second.");

        Assert.Equal(warnings, _log.Count);
    }

    private static Behaviors BehaviorsOf(ServiceProvider services) =>
        services.GetRequiredService<Behaviors>() with
        {
            JoinTraps = TrapWarnings.None,
        };

    private List<string> EnabledAt(string level)
    {
        using var services = Build([$"Defaults={level}"]);
        return
        [
            .. typeof(Behaviors)
                .GetProperties()
                .Where(one => one.GetValue(BehaviorsOf(services)) is true)
                .Select(one => one.Name)
                .Order(StringComparer.Ordinal),
        ];
    }

    private ServiceProvider Build(string[] settings, Action<IWaverlessBuilder>? configure = null) =>
        new ServiceCollection()
            .AddSingleton<ILoggerProvider>(_log)
            .AddWaverless(new ConfigurationBuilder().AddCommandLine(settings).Build())
            .AddWaverless(configure)
            .BuildServiceProvider();

    private sealed class TrapLog : TextLog
    {
        public int Count { get; private set; }

        public int Hints { get; private set; }

        protected override void Hear(LogLevel level, int id, string text, Exception? exception)
        {
            if ((level, id) is (LogLevel.Warning, LogId.TrapMet))
            {
                Count++;
            }
            else if (
                level == LogLevel.Information
                && text.Contains("\"Waverless:Defaults\": \"1.3\"", StringComparison.Ordinal)
            )
            {
                Hints++;
            }
        }
    }
}
