// Package unsigned keeps license.AnyVendor inside this module. An application can't import it, and so can't switch
// off the check of the vendor's signature by mistake.
package unsigned

// Accepted says that the caller accepts grants without a vendor's signature. Its field keeps a literal of another
// type from taking its place.
type Accepted struct{ _ struct{} }
