using Microsoft.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Apps;

namespace Waverless.Generators.Programs;

public sealed class AddWaverlessTests
{
    public const string Rule = "WVL084";

    private const string Interceptors = "Waverless.AddWaverless.g.cs";

    private const string Functions = """
        [Functions('shop')] public class Shop { [Function] public static string Buy() => 'bought'; }
        [Functions('admin')] public static class Admin { [Function] public static void Reset() { } }
        [FunctionClient(typeof(Shop))] public partial class ShopClient;
        public class Mail { [Job] public void Send() { } }

        static class Own
        {
            public static IServiceCollection AddShop(this IServiceCollection services) => services;
            public static void AddWaverless(this IServiceCollection services, int other) { }
        }
        """;

    [Theory]
    [InlineData("s.AddWaverless();")]
    [InlineData(
        "s.AddWaverless(w => w.UseMemory()).AddWaverless(configure: null).AddWaverless(section);"
    )]
    [InlineData("s?.AddWaverless(section);")]
    [InlineData("WaverlessServiceCollectionExtensions.AddWaverless(s);")]
    [InlineData("s.AddWaverless(w => Console.Write(MailJobs.Send().Function is { } ? '' : 'no'));")]
    [InlineData("s.AddShop().AddWaverless(); s.AddWaverless(1); // AddAdmin()\n")]
    [InlineData("s.AddWaverless(w => w.AddFunction('shop/other', () => Shop.Buy()));")]
    public async Task Each_host_gets_the_functions_of_the_program_once(string code)
    {
        var add = ProgramWith(code).Load<Action<IServiceCollection>>("Add");

        Assert.Equal(["admin", "jobs", "shop"], await AppsAsync(add));
        Assert.Equal(["admin", "jobs", "shop"], await AppsAsync(add));
    }

    [Theory]
    [InlineData("s.AddWaverless(w => w.AddGeneratedFunctions());", "admin jobs shop")]
    [InlineData("s.AddWaverless().AddWaverless(w => w.UseMemory().AddShop());", "shop")]
    [InlineData("s.AddWaverless(w => GeneratedAdmin.AddAdmin(w));", "admin")]
    [InlineData("s.AddWaverless(w => w?.AddMail());", "jobs")]
    [InlineData("s.AddWaverless(w => { if (section is null) w.AddAdmin(); });", "")]
    [InlineData("s.AddWaverless(); new ServiceCollection().AddWaverless(w => w.AddAdmin());", "")]
    [InlineData("s.AddWaverless(w => {\n#if NEVER\n w.AddAdmin();\n#endif\n });", "")]
    [InlineData("s.AddWaverless(w => w.AddFunction('shop/buy', Shop.Buy));", "shop")]
    public async Task A_program_that_adds_functions_itself_gets_no_others(string code, string apps)
    {
        var program = new UserProgram(
            $"#pragma warning disable {Rule}\n{Functions}",
            EntryWith(code)
        )
        {
            Kind = OutputKind.ConsoleApplication,
        };
        var add = program.Load<Action<IServiceCollection>>("Add");

        Assert.Equal(apps, string.Join(' ', await AppsAsync(add)));
    }

    [Theory]
    [InlineData("", "Admin Mail Shop", "call services.AddWaverless() in this project")]
    [InlineData("s.AddShop().AddWaverless(1);", "Admin Mail Shop", "a call in a library")]
    [InlineData(
        "Func<Action<IWaverlessBuilder>?, IServiceCollection> add = s.AddWaverless; add(null);",
        "Admin Mail Shop",
        "through a delegate"
    )]
    [InlineData(
        "s.AddWaverless(w => w.AddFunction('a/b', Shop.Buy));",
        "Admin Mail",
        "selects some"
    )]
    [InlineData("s.AddWaverless(w => w.AddShop().AddMail());", "Admin", "call AddAdmin()")]
    [InlineData("s.AddWaverless(w => w.AddShop().AddAdmin());", "Mail", "call AddMail()")]
    [InlineData("s.AddWaverless(w => w.AddShop().AddAdmin().AddMail());", "", "")]
    [InlineData("s.AddWaverless(w => w.AddShop().UseMemory().AddAdmin().AddMail());", "", "")]
    [InlineData(
        "s.AddWaverless(w => { w.AddShop().AddMail();\n#if NEVER\n w.AddAdmin();\n#endif\n });",
        "",
        ""
    )]
    public void Each_class_that_no_call_adds_gets_a_warning(string code, string classes, string fix)
    {
        var problems = ProgramWith(code).Problems;

        Assert.All(problems, one => Assert.StartsWith(Rule, one));
        Assert.All(problems, one => Assert.Contains(fix, one));
        Assert.Equal(classes, string.Join(' ', problems.Select(one => one.Split('\'')[1]).Order()));
    }

    [Fact]
    public void The_warning_names_the_functions_that_a_partly_added_class_loses()
    {
        var program = new UserProgram(
            "[Functions('a')] static class A { [Function] public static void F() { } "
                + "[Function] public static void G() { } }",
            EntryWith("s.AddWaverless(w => w.AddFunction('a/f', A.F));")
        )
        {
            Kind = OutputKind.ConsoleApplication,
        };

        Assert.Contains("to a host: a/g;", Assert.Single(program.Problems));
    }

    [Theory]
    [InlineData(OutputKind.DynamicallyLinkedLibrary, true, false)]
    [InlineData(OutputKind.ConsoleApplication, false, false)]
    [InlineData(OutputKind.ConsoleApplication, true, true)]
    public void Libraries_tests_and_projects_that_disable_it_get_no_warning(
        OutputKind kind,
        bool isEnabled,
        bool isTest
    )
    {
        var program = new UserProgram(Functions, EntryWith(""))
        {
            Kind = kind,
            HasInterceptors = isEnabled,
            IsTest = isTest,
        };

        Assert.Empty(program.Problems);
    }

    [Fact]
    public async Task The_callback_runs_and_the_typed_clients_are_added()
    {
        var services = new ServiceCollection();
        var add = ProgramWith("s.AddWaverless(w => w.Services.AddSingleton('ran'));")
            .Load<Action<IServiceCollection>>("Add");

        add(services);

        Assert.Contains(services, one => one.ServiceType == typeof(string));
        Assert.Contains(services, one => one.ServiceType.Name == "ShopClient");
        Assert.Empty(await AppsAsync(other => other.AddWaverless()));
    }

    [Theory]
    [InlineData(OutputKind.DynamicallyLinkedLibrary, true)]
    [InlineData(OutputKind.ConsoleApplication, false)]
    public void A_library_or_a_project_that_disables_it_adds_nothing(
        OutputKind kind,
        bool isEnabled
    )
    {
        var program = new UserProgram(Functions, EntryWith("s.AddWaverless();"))
        {
            Kind = kind,
            HasInterceptors = isEnabled,
        };

        Assert.Empty(program.Problems);
        Assert.Null(program.Find(Interceptors));
    }

    private static UserProgram ProgramWith(string code) =>
        new(Functions, EntryWith(code)) { Kind = OutputKind.ConsoleApplication };

    private static string EntryWith(string code) =>
        $$"""
            public static class Entry
            {
                static void Main() { }

                public static void Add(IServiceCollection s)
                {
                    var section = new Microsoft.Extensions.Configuration.ConfigurationBuilder().Build();
                    {{code}}
                }
            }
            """;

    private static async Task<string[]> AppsAsync(Action<IServiceCollection> add)
    {
        var ct = TestContext.Current.CancellationToken;
        var builder = Host.CreateEmptyApplicationBuilder(new());
        add(builder.Services);
        builder.Services.AddWaverlessTesting();
        using var host = builder.Build();
        await host.StartAsync(ct);
        var apps = await host.Services.GetRequiredService<IApps>().ListAsync(ct);
        await host.StopAsync(ct);
        return [.. apps.Select(app => app.Name).Order()];
    }
}
