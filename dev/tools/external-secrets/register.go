// Package register takes the place of External Secrets' list of providers. It has only AWS, because the SDKs of the
// other providers take longer to compile than the controller.
package register

import _ "github.com/external-secrets/external-secrets/pkg/provider/aws"
