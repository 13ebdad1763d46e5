using System.Reflection;
using System.Runtime.CompilerServices;

namespace Waverless.Tidy;

public sealed class TypeTests
{
    private static readonly string[] Assemblies =
    [
        "Waverless.Core",
        "Waverless.Cluster",
        "Waverless.Storage",
        "Waverless.Transport",
        "Waverless.Wasm",
        "Waverless.Hosting",
        "Waverless.Telemetry",
        "Waverless.Testing",
        "Waverless.AspNetCore",
        "Waverless.Scripts",
        "Waverless.Scripts.CSharp",
        "Waverless.Scripts.Guest",
        "Waverless.Scripts.JavaScript",
    ];

    /// <summary>Unsealed classes from which users can derive.</summary>
    private static readonly string[] Open = ["AppRejectedException"];

    [Fact]
    public void Classes_are_sealed_static_or_abstract() =>
        Assert.Empty(
            from type in Types()
            where type.IsClass && !type.IsSealed && !type.IsAbstract
            where !Open.Contains(type.Name)
            // The script that warms the C# engine imitates the code of customers.
            where type.DeclaringType?.Name != "SampleScript"
            select type.FullName
        );

    [Fact]
    public void The_extension_point_interfaces_are_public()
    {
        var seams = Types().Where(type => type.IsPublic).Select(type => type.Name).ToHashSet();
        Assert.Superset(
            new HashSet<string>
            {
                "IFunctionRuntime",
                "IKvStore",
                "IScheduler",
                "IStorageEngine",
                "IFunctionInvoker",
            },
            seams
        );
    }

    internal static IEnumerable<Type> Types() =>
        Assemblies
            .Select(name => Assembly.Load(name))
            .SelectMany(assembly => assembly.GetTypes())
            .Where(type => type.GetCustomAttribute<CompilerGeneratedAttribute>() is null)
            .Where(type => !type.FullName!.Contains('<', StringComparison.Ordinal))
            .Where(type =>
                type.Namespace?.StartsWith("Waverless", StringComparison.Ordinal) == true
            );
}
