// This file takes the place of External Secrets' list of generators, none of which the lab uses.

package register
