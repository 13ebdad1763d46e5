namespace Waverless.AspNetCore.Management.Api;

/// <summary>The generated files match the records. <c>eng/management-api</c> updates the files.</summary>
public sealed class GeneratedFilesTests
{
    [FullRunFact]
    public void The_OpenAPI_document_is_up_to_date() =>
        AssertCurrent("docs/openapi.json", ApiDocument.Create(ApiDescription.Instance));

    [Fact]
    public void The_types_of_the_dashboard_are_up_to_date() =>
        AssertCurrent(
            "src/Waverless.AspNetCore/Dashboard/web/src/api/types.ts",
            DashboardTypes.Create(ApiDescription.Instance)
        );

    private static void AssertCurrent(string path, string generated)
    {
        if (Environment.GetEnvironmentVariable("WAVERLESS_GENERATE_INTO") is { } repository)
        {
            File.WriteAllText(Path.Combine(repository, path), generated);
            return;
        }

        var copy = Path.Combine(AppContext.BaseDirectory, Path.GetFileName(path));
        Assert.True(
            generated == File.ReadAllText(copy),
            $"{path} is out of date. Run eng/management-api."
        );
    }
}
