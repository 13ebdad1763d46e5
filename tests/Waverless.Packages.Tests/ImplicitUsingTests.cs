namespace Waverless.Packages;

/// <summary>The packages import missing names, and whole namespaces only if a project enables it.</summary>
public sealed class ImplicitUsingTests(Feed feed)
{
    private const string Enabled = "<WaverlessImplicitUsings>enable</WaverlessImplicitUsings>";

    /// <summary>Uses names that Waverless also has, from its own namespace and from EF Core.</summary>
    private const string Colliding = """
        using Microsoft.EntityFrameworkCore;
        using Own;

        [Index(nameof(Id))]
        record Row(int Id, Job Job, Workflow Flow, Commit Commit, Payload Data, FunctionContext Context);

        namespace Own { class Job; class Workflow; class Commit; class Payload; class FunctionContext; }
        """;

    private const string Ordinary = """
        [Entity("order_{Id}")]
        public sealed partial record Order(int Id, [property: Index] string Customer);

        [Functions("shop")]
        public static class Shop
        {
            [HttpTrigger(HttpVerb.Post), Writes<Order>, Sends("ship")]
            public static async Task<FunctionResponse> PlaceAsync(int id, FunctionContext context)
            {
                CommitResult result = await context.SaveAsync(new Order(id, "ann"));
                await context.EnqueueTextJobAsync("ship", "tea");
                return FunctionResponse.Empty(result.IsCommitted ? 204 : 409);
            }

            [QueueTrigger]
            public static async Task ShipAsync(string item, FunctionContext context) =>
                await context.CallAsync("mail/send", Payload.FromText(item));

            [Timer("1h")]
            public static void Report() { }

            [Workflow]
            public static async Task<string> PayAsync(WorkflowContext flow, string item) =>
                await flow.Step("pay", () => Task.FromResult(item));
        }

        record Services(IWaverlessBuilder Builder, IJobs Jobs, ITimers Timers, WaverlessTestHost Host);
        record Values(FunctionBuilder Function, EventId LogId);
        """;

    [FullRunFact]
    public async Task Colliding_names_compile_beside_code_with_and_without_usings()
    {
        const string Explicit = """
            using Waverless.Runtime;
            using Waverless.Timers;

            record Earlier(FunctionContext Context, ITimers Timers);
            """;
        const string Without = """
            class Mail(Timer clock)
            {
                [Job, Timer("1h")] public void Send() => clock.Dispose();
                public static async Task Enqueue(IJobs jobs) => await jobs.EnqueueAsync(MailJobs.Send());
            }
            """;
        var folder = await CreateAsync("", "", Colliding, Explicit, Without);

        await feed.Commands.RunAsync(folder, "dotnet", "build", "-warnaserror");
    }

    [DeepRunFact]
    public async Task A_project_that_disables_the_imports_needs_its_usings()
    {
        var folder = await CreateAsync("", "", Ordinary);

        await feed.Commands.RunAsync(folder, "dotnet", "build", "-warnaserror");
        foreach (var property in new[] { "WaverlessImplicitUsings", "ImplicitUsings" })
        {
            Assert.Matches(
                "CS0246.*'FunctionContext'",
                await feed.Commands.ExpectFailureAsync(
                    folder,
                    "dotnet",
                    "build",
                    $"-p:{property}=disable"
                )
            );
        }
    }

    [DeepRunFact]
    public async Task Ordinary_code_needs_no_usings_and_aliases_resolve_collisions()
    {
        const string Aliases = """
            using IndexAttribute = Microsoft.EntityFrameworkCore.IndexAttribute;
            using Job = Own.Job;
            using Workflow = Own.Workflow;
            using Commit = Own.Commit;
            using Payload = Own.Payload;
            using FunctionContext = Own.FunctionContext;
            """;
        var folder = await CreateAsync(Enabled, "", Ordinary, Aliases + Colliding);

        await feed.Commands.RunAsync(folder, "dotnet", "build", "-warnaserror");
    }

    [DeepRunFact]
    public async Task A_project_can_remove_one_namespace_or_disable_all()
    {
        var folder = await CreateAsync(Enabled, """<Using Remove="Waverless.Entities" />""");
        await feed.Commands.RunAsync(folder, "dotnet", "restore");

        var usings = await ListAsync();
        Assert.Matches("Waverless.Jobs", usings);
        Assert.DoesNotMatch("Waverless.Entities", usings);
        Assert.DoesNotMatch(@"Waverless\.", await ListAsync("-p:WaverlessImplicitUsings=disable"));
        Assert.DoesNotMatch(@"Waverless\.", await ListAsync("-p:ImplicitUsings=disable"));

        Task<string> ListAsync(params string[] options) =>
            feed.Commands.RunAsync(folder, ["dotnet", "msbuild", "-getItem:Using", .. options]);
    }

    private async Task<string> CreateAsync(string properties, string items, params string[] sources)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The feed is built only on Linux.");
        var folder = Path.Combine(feed.Folder, $"usings-{Guid.NewGuid():N}");
        Directory.CreateDirectory(folder);
        foreach (var (index, source) in sources.Index())
        {
            await File.WriteAllTextAsync(Path.Combine(folder, $"{index}.cs"), source);
        }

        await File.WriteAllTextAsync(
            Path.Combine(folder, "usings.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <OutputType>Library</OutputType>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                {properties}
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Waverless.EntityFrameworkCore" Version="{feed.Version}" />
                <PackageReference Include="Waverless.Testing" Version="{feed.Version}" />
                {items}
              </ItemGroup>
            </Project>
            """
        );
        return folder;
    }
}
