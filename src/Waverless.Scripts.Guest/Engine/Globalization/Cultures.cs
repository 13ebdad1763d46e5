using System.Diagnostics;
using System.Globalization;

namespace Waverless.Scripts.Engine;

/// <summary>Fills the gaps in the culture data of .NET for browsers, or throws instead of guessing.</summary>
internal static class Cultures
{
    // Values of .NET's internal LocaleStringData.
    private const int CurrencySymbol = 0x14;
    private const int CurrencyCode = 0x15;

    private static readonly Type Data = Mono.CoreType("System.Globalization.CultureData");

    public static void Install()
    {
        // .NET calls this method for each new culture, to ask the browser for display names.
        Redirects.Replace(Data, "JSInitLocaleInfo", Complete);
        Redirects.Wrap(Data, "IcuGetLocaleInfo", GetText, GetTextOriginal);
        Redirects.Replace(
            typeof(CultureInfo),
            "GetCultureNotSupportedExceptionMessage",
            DescribeMissing
        );
        Redirects.Replace(
            typeof(CultureInfo),
            nameof(CultureInfo.CreateSpecificCulture),
            CreateSpecific
        );
        foreach (var name in (string[])["get_EnglishName", "get_NativeName", "get_DisplayName"])
        {
            Redirects.Replace(typeof(CultureInfo), name, GetName);
            Redirects.Replace(typeof(RegionInfo), name, GetName);
        }

        Redirects.Replace(typeof(RegionInfo), "get_CurrencyEnglishName", GetName);
        Redirects.Replace(typeof(RegionInfo), "get_CurrencyNativeName", GetName);
        Redirects.Replace(typeof(DateTimeFormatInfo), "get_NativeCalendarName", GetName);
    }

    private static string DescribeMissing() =>
        "The sandbox has no data for this culture. Use one of CultureInfo.GetCultures, or explicit formats.";

    private static string GetName(object culture) =>
        throw new PlatformNotSupportedException(
            "The sandbox has no display names of languages, countries, currencies and calendars. "
                + "Use a code, such as the Name property."
        );

    /// <summary>The original replaces a missing country with the language's main country.</summary>
    private static CultureInfo CreateSpecific(string name) =>
        new CultureInfo(name) is var culture && culture.IsNeutralCulture
            ? new((string)culture.GetField("_cultureData")!.GetField("_sSpecificCulture")!)
            : culture;

    private static void Complete(object data)
    {
        var name = (string)data.GetField("_sName")!;
        var region = RegionOf(data);
        ChineseSorting.IsPossible |= name is ['z', 'h', ..];
        if (region is "")
        {
            CompleteLanguage(data, name);
        }
        else if (region is "AU" or "CN")
        {
            // The engine's ICU 68 still has Sunday.
            data.SetField("_iFirstDayOfWeek", (int)DayOfWeek.Monday);
        }
    }

    /// <summary>The engine lacks the table that gives a language the weeks of its main country.</summary>
    private static void CompleteLanguage(object data, string name)
    {
        if (name is "ar" or "sw")
        {
            // ICU chooses Egypt and Tanzania, which are not the specific cultures of .NET.
            data.SetField(
                "_iFirstDayOfWeek",
                (int)(name == "ar" ? DayOfWeek.Saturday : DayOfWeek.Monday)
            );
        }
        else if (
            data.GetField("_sSpecificCulture") is string { Length: > 0 } specific
            && specific != name
            && Data.GetMethod("GetCultureData", Mono.Declared, [typeof(string), typeof(bool)])!
                .Invoke(null, [specific, false])
                is { } main
        )
        {
            data.SetField("_iFirstDayOfWeek", Get("FirstDayOfWeek"));
            data.SetField("_iFirstWeekOfYear", Get("CalendarWeekRule"));
            data.SetField("_waCalendars", Get("CalendarIds"));

            object? Get(string property) =>
                Data.GetProperty(property, Mono.Declared)!.GetValue(main);
        }
    }

    private static string GetText(object data, int kind, string? language) =>
        kind switch
        {
            CurrencySymbol when FindMissingSymbol(RegionOf(data)) is { } symbol => symbol,
            CurrencyCode when RegionOf(data) == "HR" => "EUR",
            _ => GetTextOriginal(data, kind, language),
        };

    private static string GetTextOriginal(object data, int kind, string? language) =>
        throw new UnreachableException();

    private static string RegionOf(object data) =>
        (string?)data.GetField("_sISO3166CountryName") ?? "";

    private static string? FindMissingSymbol(string region) =>
        region switch
        {
            "AG" or "AI" or "BB" or "BM" or "BS" or "BZ" or "DM" or "FJ" => "$",
            "GD" or "GY" or "JM" or "KN" or "KY" or "LC" or "LR" or "MS" => "$",
            "NA" or "SB" or "TT" or "VC" => "$",
            "BI" => "FBu",
            "BW" => "P",
            "CM" => "FCFA",
            "ER" => "Nfk",
            "FK" or "GI" or "SH" or "SS" => "£",
            "FM" or "IO" or "PW" or "TC" or "VG" or "ZW" => "US$",
            "GH" => "GH₵",
            "GM" => "D",
            "LS" or "ZA" => "R",
            "MG" => "Ar",
            "MO" => "MOP$",
            "MU" or "PK" => "Rs",
            "MW" => "MK",
            "NG" => "₦",
            "PG" or "ZM" => "K",
            "RW" => "RF",
            "SC" => "SR",
            "SL" => "Le",
            "SX" => "NAf.",
            "SZ" => "E",
            "TO" => "T$",
            "VU" => "VT",
            "WS" => "WS$",
            "HR" => "€",
            "NO" => "kr",
            _ => null,
        };
}
