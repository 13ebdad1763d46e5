using Waverless.Generators.Models;

namespace Waverless.Generators.Writing;

/// <summary>Writes the methods that the compiler calls in place of <c>AddWaverless</c>.</summary>
internal static class InterceptorWriter
{
    public const string Namespace = "Waverless.Generated";
    public const string Extensions = $"{Injection}.WaverlessServiceCollectionExtensions";

    private const string Injection = "global::Microsoft.Extensions.DependencyInjection";
    private const string Services = $"{Injection}.IServiceCollection";

    public static string Write(IEnumerable<HostCall> calls)
    {
        var code = SetWriter.Begin();
        WriteAttribute(code);
        code.Open($"namespace {Namespace}").MarkGenerated().Open("file static class OwnFunctions");

        // The functions come first, so that the callback can override the settings of their attributes.
        WriteLocations(code, calls.Where(call => !call.HasConfiguration));
        code.Open(
                $"public static {Services} AddWaverless(this {Services} services, "
                    + $"global::System.Action<{SetWriter.Builder}>? configure)"
            )
            .Line($"{Extensions}.AddWaverless(services, AddOnce);")
            .Line($"return {Extensions}.AddWaverless(services, configure);")
            .Close()
            .Line();
        WriteLocations(code, calls.Where(call => call.HasConfiguration));
        code.Open(
                $"public static {Services} AddWaverless(this {Services} services, "
                    + "global::Microsoft.Extensions.Configuration.IConfiguration configuration)"
            )
            .Line($"{Extensions}.AddWaverless(services, AddOnce);")
            .Line($"return {Extensions}.AddWaverless(services, configuration);")
            .Close()
            .Line();
        WriteAddOnce(code);
        return code.Close().Close().ToString();
    }

    // The compiler recognizes the attribute by its name. .NET does not contain the class.
    private static void WriteAttribute(CodeText code) =>
        code.Open("namespace System.Runtime.CompilerServices")
            .Line(
                "[global::System.AttributeUsage(global::System.AttributeTargets.Method, "
                    + "AllowMultiple = true)]"
            )
            .Open("file sealed class InterceptsLocationAttribute : global::System.Attribute")
            .Line("public InterceptsLocationAttribute(int version, string data) { }")
            .Close()
            .Close()
            .Line();

    private static void WriteLocations(CodeText code, IEnumerable<HostCall> calls)
    {
        foreach (var call in calls)
        {
            code.Line(
                $"[global::System.Runtime.CompilerServices.InterceptsLocation({call.Location})]"
            );
        }
    }

    // The mark is in the host's services, so two hosts in one process share no state.
    private static void WriteAddOnce(CodeText code) =>
        code.Open($"private static void AddOnce({SetWriter.Builder} waverless)")
            .Open("foreach (var service in waverless.Services)")
            .Line("if (service.ServiceType == typeof(Added)) return;")
            .Close()
            .Line()
            .Line(
                $"waverless.Services.Add(new {Injection}.ServiceDescriptor(typeof(Added), new Added()));"
            )
            .Line($"{Injection}.WaverlessGeneratedFunctions.{AddAllWriter.Method}(waverless);")
            .Close()
            .Line()
            .Line("private sealed class Added { }");
}
