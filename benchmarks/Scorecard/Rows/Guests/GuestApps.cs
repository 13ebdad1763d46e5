namespace Scorecard.Rows;

/// <summary>The folders of the measured guests.</summary>
internal static class GuestApps
{
    public static string Module => Folder("rust_module");

    public static string Component => Folder("http_component");

    public static string Folder(string app) => Path.Combine(AppContext.BaseDirectory, "Apps", app);
}
