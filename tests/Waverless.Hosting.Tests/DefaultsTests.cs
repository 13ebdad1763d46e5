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
    [InlineData("1.2", 2)]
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
        services.GetRequiredService<Behaviors>();

    private ServiceProvider Build(string[] settings, Action<IWaverlessBuilder>? configure = null) =>
        new ServiceCollection()
            .AddSingleton<ILoggerProvider>(_log)
            .AddWaverless(new ConfigurationBuilder().AddCommandLine(settings).Build())
            .AddWaverless(configure)
            .BuildServiceProvider();

    private sealed class TrapLog : TextLog
    {
        public int Count { get; private set; }

        protected override void Hear(LogLevel level, int id, string text, Exception? exception) =>
            Count += (level, id) is (LogLevel.Warning, LogId.TrapMet) ? 1 : 0;
    }
}
