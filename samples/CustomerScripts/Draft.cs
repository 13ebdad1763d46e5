using Waverless.Scripts;

namespace CustomerScripts;

/// <summary>The part of a rule that a tenant controls.</summary>
internal sealed record Draft(ScriptLanguage Language, string Source)
{
    public const string Function = "discount";

    public static Draft Read(string file) =>
        new(
            Path.GetExtension(file) == ".cs" ? ScriptLanguage.CSharp : ScriptLanguage.JavaScript,
            File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "rules", file))
        );

    /// <summary>Adds the host's limits, which the source cannot change.</summary>
    public Script ToScript(Tenant tenant) =>
        (
            Language == ScriptLanguage.CSharp ? Script.CSharp(Source) : Script.JavaScript(Source)
        ).Configure(every =>
            every.Timeout(TimeSpan.FromSeconds(tenant.TimeoutSeconds)).Concurrency(8)
        );
}
