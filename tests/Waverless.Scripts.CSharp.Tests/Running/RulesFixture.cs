using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Scripts.CSharp.Running;

/// <summary>A host with the scripts of the Sources folder.</summary>
public sealed class RulesFixture : IAsyncLifetime
{
    internal ScriptTestHost Host { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (!FullRun.IsSelected)
        {
            return;
        }

        Host = await ScriptTestHost.StartAsync(scripts => scripts.AddCSharp());
        await Host.DeployAsync(
            "rules",
            Script
                .CSharp(Read("Rules"))
                .WithFile("oracle.cs", Read("Oracle"))
                .Configure("loop", function => function.Timeout(TimeSpan.FromMilliseconds(200)))
        );
    }

    public ValueTask DisposeAsync() => Host?.DisposeAsync() ?? default;

    internal static string Read(string name)
    {
        using var reader = new StreamReader(
            typeof(RulesFixture).Assembly.GetManifestResourceStream(name)!
        );
        return reader.ReadToEnd();
    }
}

[CollectionDefinition]
public sealed class SharedRules : ICollectionFixture<RulesFixture>;
